import { describe, expect, it } from 'vitest';
import { commandOf, partsOf, withPart } from '../src/page.ts';

const PAGE = `# Figures

<!-- figures: one -->

old

<!-- end of one -->

prose

<!-- figures: two -->
<!-- end of two -->
`;

describe('the page of figures', () => {
  it('replaces one section and keeps the rest', () => {
    const page = withPart(PAGE, 'one', 'new\n');
    expect(page).toBe(PAGE.replace('old', 'new'));
    expect(withPart(page, 'two', '| a |')).toContain('<!-- figures: two -->\n\n| a |\n\n<!-- end');
  });

  it('lists its sections when the name is unknown', () => {
    expect(partsOf(PAGE)).toEqual(['one', 'two']);
    expect(() => withPart(PAGE, 'three', '')).toThrow(
      'there is no section "three"; expected one of one, two',
    );
  });

  it('says how a run is repeated', () => {
    expect(commandOf(undefined, ['--rounds', '2', '--write', 'one'])).toBe(
      'npm run bench -- --rounds 2',
    );
    expect(commandOf(undefined, ['--write', 'one'])).toBe('npm run bench');
  });
});
