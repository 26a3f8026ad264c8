import { say } from '../../program.ts';
import { median } from '../../report.ts';
import { formatTable, whole } from '../../table.ts';
import { activate, KILL, measureFault } from '../pauses.ts';
import { describe } from './contents.ts';
import { type Replicated, untilCopied, withReplicated } from './stores.ts';
import { byTurns, type Settings } from './turns.ts';

const HEAD = [
  'takeover after a kill, ms',
  'gap: median',
  'max',
  'above the empty folder',
  'return: median',
];

interface Takeover {
  readonly gapMs: number;
  /** From the restart of the killed replica until it could take over again. */
  readonly returnMs: number;
}

export function measureTakeover(large: Replicated, { rounds }: Settings): Promise<string> {
  return withReplicated({}, async (empty) => {
    const both = [empty, large];
    const cases = both.map((it) => (round: number) => killActive(it, round));
    const results = await byTurns(rounds, cases);
    const rows = results.map((turns, at) => {
      const gapsMs = turns.map(({ gapMs }) => gapMs);
      const aboveMs = median(gapsMs.map((ms, round) => ms - results[0]![round]!.gapMs));
      return [
        describe(both[at]!.contents),
        whole(median(gapsMs)),
        whole(Math.max(...gapsMs)),
        at === 0 ? '' : whole(aboveMs),
        whole(median(turns.map(({ returnMs }) => returnMs))),
      ];
    });
    return formatTable([HEAD, ...rows]);
  });
}

async function killActive({ trio, contents }: Replicated, round: number): Promise<Takeover> {
  const active = await activate(trio, round % 2 === 0 ? 'leader' : 'follower');
  await untilCopied(trio);
  const { gapMs } = await measureFault(trio, active, KILL);
  const startMs = performance.now();
  await untilCopied(trio);
  const returnMs = performance.now() - startMs;
  say(`${describe(contents)}: takeover in ${whole(gapMs)} ms, return in ${whole(returnMs)} ms`);
  return { gapMs, returnMs };
}
