import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import {
  base64Of,
  bestForm,
  bytesOf,
  hexOf,
  indented,
  textOf,
} from '../../src/dashboard/znodes/data-text.ts';

const encoded = (text: string): Uint8Array => new TextEncoder().encode(text);

describe('the data of a znode', () => {
  it('is text where it can be read, and hexadecimal where not', () => {
    expect(bestForm(encoded('grüße\n'))).toBe('text');
    expect(bestForm(encoded('{"a":1}'))).toBe('json');
    expect(bestForm(encoded('{a}'))).toBe('text');
    expect(bestForm(Uint8Array.of(0, 1, 2))).toBe('hex');
    expect(bestForm(Uint8Array.of(0xff, 0x41))).toBe('hex');
  });

  it('comes back as it was written', async () => {
    await fc.assert(
      fc.property(fc.string({ unit: 'grapheme' }), (text) => {
        const bytes = bytesOf(base64Of(text));
        expect(new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes)).toBe(text);
      }),
      { seed: 1 },
    );
  });

  it('keeps every digit when JSON is indented', async () => {
    expect(indented('{"big":12345678901234567890,"none":[],"list":[1.0,{}]}')).toBe(
      '{\n  "big": 12345678901234567890,\n  "none": [],\n  "list": [\n    1.0,\n    {}\n  ]\n}',
    );
    await fc.assert(
      fc.property(fc.json(), (json) => {
        expect(indented(json)).toBe(JSON.stringify(JSON.parse(json), undefined, 2));
      }),
      { seed: 1 },
    );
    expect(indented('{"a":')).toBeUndefined();
    expect(bestForm(encoded('['.repeat(30_000) + ']'.repeat(30_000)))).toBe('text');
  });

  it('is shown in hexadecimal as hexdump does', () => {
    const [first, second] = hexOf(encoded('<b>0123456789abcdef')).split('\n');
    expect(first).toBe('000000  3c 62 3e 30 31 32 33 34 35 36 37 38 39 61 62 63  <b>0123456789abc');
    expect(second).toMatch(/^000010  64 65 66 {41}def$/);
    expect(textOf(encoded('a\u0000'))).toBeUndefined();
  });
});
