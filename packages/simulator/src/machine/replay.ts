/*
 * A replay string has the form seed/nodes/safetyMs/clients/strikes. Unspecified parts are empty,
 * and an empty list of strikes is `none`.
 */

/** The parameters that reproduce a run. */
export interface ReplayedRun {
  readonly seed: number;
  readonly nodes: number | undefined;
  readonly safetyMs: number | undefined;
  readonly clients: number | undefined;
  readonly strikes: readonly number[] | undefined;
}

export function encodeReplay({ seed, nodes, safetyMs, clients, strikes }: ReplayedRun): string {
  const list = strikes?.length === 0 ? 'none' : strikes?.join(',');
  return [seed, nodes, safetyMs, clients, list].map((part) => part ?? '').join('/');
}

/** @throws Error if the text is not a valid replay string */
export function decodeReplay(text: string): ReplayedRun {
  const parts = text.split('/');
  const [seed, nodes, safetyMs, clients] = parts.map(countIn);
  const list = parts[4] ?? '';
  const strikes = list === 'none' ? [] : list.split(',').map(countIn);
  if (seed === undefined || Number.isNaN(seed) || parts.length !== 5) {
    throw new Error(`replay: '${text}' is not a valid replay string`);
  }
  const isGiven = list !== '';
  return { seed, nodes, safetyMs, clients, strikes: isGiven ? (strikes as number[]) : undefined };
}

function countIn(text: string): number | undefined {
  return text === '' ? undefined : Number(text);
}
