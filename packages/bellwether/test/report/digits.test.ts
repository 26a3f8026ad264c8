import { describe, expect, it } from 'vitest';
import { digits } from '../../src/common/text/digits.ts';

describe('digits', () => {
  it.each([
    [0, '0'],
    [0.001234, '0.00123'],
    [12.34, '12.3'],
    [999, '999'],
    [999.6, '1,000'],
    [-123_456, '-123,000'],
    [1_234_567, '1,230,000'],
    [12_345_678, '1.2e7'],
  ])('writes %d as %s', (value, text) => {
    expect(digits(value)).toBe(text);
  });
});
