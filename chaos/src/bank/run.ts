/* `npm run proof -- bank`: see chaos/README.md. */
import { randomInt } from 'node:crypto';
import { appendFileSync, mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { RandomSource } from '@bellwether/simulator';
import {
  Network,
  runLater,
  SmallDisk,
  whyNoFailingDisks,
  whyNoNetworks,
} from '@bellwether/testbed';
import { scheduleOf } from '../nemesis/schedule.ts';
import { BANK_FAULTS, inject } from './faults.ts';
import { BankReplica } from './replica.ts';
import { Round } from './round.ts';

const USAGE = `usage: npm run proof -- bank [--rounds 20] [--seed N] [--group] [--only FAULT,...]
  --group   the database is a named group of a ClusterHost
  faults: ${BANK_FAULTS.join(', ')}`;
const EXIT = { fine: 0, found: 1, usage: 2, impossible: 77, interrupted: 130 } as const;
const IDS = [1, 2, 3];
const PEER_PORT = 7401;
const PARENT_BYTES = 1024 * 1024;
const ROUND_MS = 15_000;
const PROJECT = fileURLToPath(new URL('../../../package.json', import.meta.url));

function readArguments() {
  try {
    const text = { type: 'string' } as const;
    const options = { rounds: text, seed: text, only: text, group: { type: 'boolean' } } as const;
    const { values } = parseArgs({ options });
    const { rounds = '20', seed = String(randomInt(2 ** 31)), group = false } = values;
    const named = values.only?.split(',') ?? BANK_FAULTS;
    const faults = BANK_FAULTS.filter((fault) => named.includes(fault));
    if (!/^[1-9]\d*$/.test(rounds) || !/^\d+$/.test(seed) || faults.length < named.length) return;
    return { rounds: Number(rounds), seed: Number(seed), isGroup: group, faults };
  } catch {
    return undefined;
  }
}

type Options = NonNullable<ReturnType<typeof readArguments>>;

/** Below a shared mount, an unmounted disk also leaves the other replicas' mount namespaces. */
async function sharedMountIn(directory: string): Promise<string> {
  const disks = join(directory, 'disks');
  mkdirSync(disks);
  const parent = new SmallDisk(disks, PARENT_BYTES);
  process.on('exit', () => parent.remove());
  await runLater('mount', ['--make-shared', disks]);
  return disks;
}

/** Returns the problems of the first round that has any. */
async function prove({ rounds, seed, isGroup, faults }: Options, directory: string) {
  const problems: string[] = [];
  const trace = (text: string): void =>
    appendFileSync(join(directory, 'proof.log'), `${new Date().toISOString()} ${text}\n`);
  const onProblem = (text: string): void => {
    problems.push(text);
    trace(`PROBLEM: ${text}`);
  };
  const disks = await sharedMountIn(directory);
  const network = Network.create(IDS.length);
  const peers = IDS.map((id) => ({ id, host: network.addressOf(id), port: PEER_PORT }));
  const shared = { peers, project: PROJECT, isGroup, directory, disks, network, onProblem };
  const replicas = IDS.map((id) => new BankReplica({ id, ...shared }));
  const random = new RandomSource(seed, 'bank');
  const struck = new Map<string, number>();
  const onStrike = (fault: string, { id }: BankReplica): void => {
    struck.set(fault, (struck.get(fault) ?? 0) + 1);
    trace(`${fault} on replica ${id}`);
  };
  for (const replica of replicas) replica.start();
  for (let bank = 1; bank <= rounds && problems.length === 0; bank += 1) {
    const schedule = scheduleOf(random.fork(`faults ${bank}`), faults, IDS, ROUND_MS);
    const round = new Round(bank, replicas, random.fork(`clients ${bank}`), onProblem);
    const injectFaults = (): Promise<void> => inject(schedule, replicas, network, onStrike);
    await round.run(injectFaults).catch((error: Error) => onProblem(error.message));
    const { history, staleReads } = round;
    const unknown = history.filter(({ output }) => output === undefined).length;
    console.log(
      `round ${bank}: ${history.length} calls, ${unknown} unanswered, ${staleReads} stale reads`,
    );
    if (problems.length > 0)
      writeFileSync(join(directory, 'history.json'), JSON.stringify(history));
  }
  await Promise.all(replicas.map((replica) => replica.kill()));
  console.log(`faults: ${[...struck].map(([fault, count]) => `${count} ${fault}`).join(', ')}`);
  return problems;
}

async function main(): Promise<number> {
  const options = readArguments();
  if (options === undefined) {
    console.log(USAGE);
    return process.argv.includes('--help') ? EXIT.fine : EXIT.usage;
  }
  const reason = whyNoNetworks() ?? whyNoFailingDisks();
  if (reason !== undefined) {
    console.log(`the proof is skipped: ${reason}`);
    return EXIT.impossible;
  }
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-bank-'));
  console.log(`seed ${options.seed}, ${options.rounds} rounds, logs in ${directory}`);
  const problems = await prove(options, directory);
  for (const problem of new Set(problems)) console.log(problem);
  console.log(problems.length === 0 ? 'nothing found' : `${problems.length} PROBLEMS`);
  return problems.length === 0 ? EXIT.fine : EXIT.found;
}

// The 'exit' handlers of the network and the disks clean up.
process.on('SIGINT', () => process.exit(EXIT.interrupted));
process.on('SIGTERM', () => process.exit(EXIT.interrupted));
process.exit(await main());
