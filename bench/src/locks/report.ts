import { median, mediansOf } from '../report.ts';
import { formatTable, whole } from '../table.ts';
import { LOADS, type Round } from './round.ts';

/** A column of the tables. */
interface Result {
  readonly rival: {
    readonly system: { readonly name: string; readonly version: string };
    readonly client: string;
  };
  readonly rounds: readonly Round[];
}

export function speedTable(results: readonly Result[]): string {
  const cell = ({ rounds }: Result, row: number): string => {
    const [perSecond, ...timesUs] = mediansOf(rounds.map(({ speeds }) => speeds[row]!));
    return `${whole(perSecond!)} (${timesUs.map((us) => (us / 1_000).toFixed(1)).join(' / ')})`;
  };
  const names = results.map(({ rival: { system } }) => `${system.name} ${system.version}`.trim());
  return formatTable([
    ['operations per second (p50 / p99 ms)', ...names],
    ['client', ...results.map(({ rival }) => rival.client)],
    ...LOADS.map(({ name }, row) => [name, ...results.map((result) => cell(result, row))]),
  ]);
}

/** Covers the locks of all rounds, so that a median cannot hide a lock that was held twice. */
export function contestTable(results: readonly Result[]): string {
  const pausesMs = results.map(({ rounds }) => rounds.flatMap((round) => round.pausesMs));
  const held = results.map(({ rounds }) => rounds.reduce((sum, each) => sum + each.heldByTwo, 0));
  return formatTable([
    ['the leader is killed', ...results.map(({ rival }) => rival.system.name)],
    ['longest pause, median of the locks, ms', ...pausesMs.map((all) => whole(median(all)))],
    ['of the worst lock, ms', ...pausesMs.map((all) => whole(Math.max(...all)))],
    ['locks held twice', ...held.map(whole)],
  ]);
}
