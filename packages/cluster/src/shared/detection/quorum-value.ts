/** The time within which a majority responds, given each voter's. Sorts `timesMs`; 0 if empty. */
export function quorumValue(timesMs: number[]): number {
  return timesMs.sort((a, b) => a - b)[Math.floor(timesMs.length / 2)] ?? 0;
}
