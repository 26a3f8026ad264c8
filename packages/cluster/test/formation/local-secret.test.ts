import { chmodSync, chownSync, mkdirSync, readdirSync, readFileSync } from 'node:fs';
import { statSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { titled, whyNoFileModes, whyNoSymlinks } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { localSecret, withLocalSecret } from '../../src/service/formation/local-secret.ts';
import { temporaryDirectory } from '../support.ts';

const FIXTURE = readFileSync(
  new URL('../testdata/local-secret-version-1/secret.json', import.meta.url),
);
const OTHER_USER = 54_321;
const noModes = whyNoFileModes() ?? whyNoSymlinks();
const notRoot = process.geteuid?.() === 0 ? undefined : 'not root';

const newPlace = (): string => join(temporaryDirectory(), 'state', 'local');

function placeWith(content: string | Buffer = FIXTURE) {
  const directory = newPlace();
  const file = join(directory, 'secret.json');
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  writeFileSync(file, content, { mode: 0o600 });
  return { directory, file };
}

/** No user can create a directory below a file. */
const unusablePlace = (): string => join(placeWith().file, 'local');

describe("the secret of 'local'", () => {
  it('is random, and is created once', () => {
    const place = newPlace();
    const secret = localSecret([place]);
    expect(secret).toMatch(/^[\da-f]{64}$/);
    expect(localSecret([place])).toBe(secret);
    expect(localSecret([newPlace()])).not.toBe(secret);
    expect(readdirSync(place)).toEqual(['secret.json']);
  });

  it('is read from a file of version 1', () => {
    expect(localSecret([placeWith().directory])).toBe('0123456789abcdef'.repeat(4));
  });

  it('goes to the next place if the first cannot be written, and is found there later', () => {
    const fallback = newPlace();
    const secret = localSecret([unusablePlace(), fallback]);
    expect(localSecret([newPlace(), fallback])).toBe(secret);
    expect(() => localSecret([unusablePlace()])).toThrow(/cannot store.*BELLWETHER_SECRET/);
  });

  it.each([
    ['{"version":1,"secret":"a sec', 'it is damaged'],
    ['{"version":1,"secret":"short"}', 'it is damaged'],
    ['{"version":2}', 'a later release wrote it'],
  ])('is not replaced if its file holds %s', (text, message) => {
    const { directory, file } = placeWith(text);
    expect(() => localSecret([directory, newPlace()])).toThrow(message);
    expect(readFileSync(file, 'utf8')).toBe(text);
  });

  it('is not used beside a secret, or for other machines', () => {
    const own = { discovery: 'local', secret: 'a secret of its own' };
    for (const options of [own, { discovery: 'app1,app2' }, {}]) {
      expect(withLocalSecret(options)).toBe(options);
    }
  });
});

describe.skipIf(noModes)(titled("the file of the secret of 'local'", noModes), () => {
  it('is private', () => {
    const place = newPlace();
    localSecret([place]);
    const modes = [place, join(place, 'secret.json')].map((it) => statSync(it).mode & 0o777);
    expect(modes).toEqual([0o700, 0o600]);
  });

  it('is refused if others could read or replace it', () => {
    const readable = placeWith();
    chmodSync(readable.file, 0o640);
    expect(() => localSecret([readable.directory])).toThrow('other users have access');
    const writable = placeWith();
    chmodSync(writable.directory, 0o777);
    expect(() => localSecret([writable.directory])).toThrow('other users can write');
    const linked = newPlace();
    mkdirSync(linked, { recursive: true, mode: 0o700 });
    symlinkSync(placeWith().file, join(linked, 'secret.json'));
    expect(() => localSecret([linked])).toThrow('cannot use the secret');
  });

  it.skipIf(notRoot)(titled('is never that of another user', notRoot), () => {
    const { directory, file } = placeWith();
    chownSync(file, OTHER_USER, OTHER_USER);
    expect(() => localSecret([directory])).toThrow('not a file of this user');
    chownSync(directory, OTHER_USER, OTHER_USER);
    expect(() => localSecret([directory])).toThrow('not a directory of this user');
    expect(FIXTURE.toString()).not.toContain(localSecret([directory, newPlace()]));
  });
});
