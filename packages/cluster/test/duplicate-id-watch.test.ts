import { beforeEach, describe, expect, it } from 'vitest';
import { LIMITS } from '../src/shared/limits.ts';
import { DuplicateIdWatch } from '../src/shared/transport/duplicate-id-watch.ts';

const present = { run: 'one', address: '10.0.0.1:2888' };
const caller = { run: 'two', address: '10.0.0.2:2888' };
let watch: DuplicateIdWatch;

beforeEach(() => {
  watch = new DuplicateIdWatch();
});

describe('a caller with the ID of a connected node', () => {
  it('is a duplicate if the first keeps sending', () => {
    expect(watch.refusalOf(7, { caller, present }, 50, 1_000)).toContain('still open');
    const reason = watch.refusalOf(7, { caller, present }, 51, 1_200);
    expect(reason).toContain('two nodes have the id 7');
    expect(reason).toContain('10.0.0.1:2888 is connected, the one at 10.0.0.2:2888 is refused');
    // The message stays the same however long this lasts, so that it is logged once.
    expect(watch.refusalOf(7, { caller, present }, 9_000, 100_000)).toBe(reason);
  });

  it('replaces the first if that one died with its machine', () => {
    const both = { caller, present };
    expect(watch.refusalOf(7, both, 50, 1_000)).toContain('still open');
    expect(watch.refusalOf(7, both, 50, 1_100)).toContain('still open');
    const lateMs = 1_001 + LIMITS.duplicateSilentMsMax;
    expect(watch.refusalOf(7, both, 50, lateMs)).toBeUndefined();
  });

  it('is accepted if it is the same process, or a release that does not identify itself', () => {
    const again = { caller: present, present };
    expect(watch.refusalOf(7, again, 50, 1_000)).toBeUndefined();
    const older = { run: undefined, address: '10.0.0.2' };
    expect(watch.refusalOf(7, { caller: older, present }, 50, 1_000)).toBeUndefined();
    expect(watch.refusalOf(7, { caller, present: older }, 50, 1_000)).toBeUndefined();
  });
});
