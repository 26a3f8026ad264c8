// Measures three replicas of `bellwether run --data`, against the same program alone.
import { whyNoLinux } from '@bellwether/testbed';
import { publish, runProgram, say } from '../../program.ts';
import { formatTable } from '../../table.ts';
import { describe } from './contents.ts';
import { measureIdle } from './idle.ts';
import { MEMORY_HEAD, measureResident } from './memory.ts';
import { type Options, parseOptions, type Part, USAGE } from './options.ts';
import { type Replicated, withReplicated } from './stores.ts';
import { measureTakeover } from './takeover.ts';
import { measureUpload } from './upload.ts';
import { measureWriters } from './writers.ts';
import { measureWrite, WRITES_HEAD } from './writes.ts';

/** These share one cluster, because its adoption takes minutes. */
const LARGE_PARTS: readonly Part[] = ['idle', 'wal-large', 'takeover', 'memory'];
const ADOPTION_HEAD = ['first start, s', 'until the program is ready', 'and both standbys'];

/** In the order in which the tables are printed. */
const tables = {
  idle: '',
  writes: '',
  writers: '',
  takeover: '',
  memory: '',
  start: '',
  upload: '',
};
const [writes, memory]: [string[][], string[][]] = [[WRITES_HEAD], [MEMORY_HEAD]];

/** Also prints the table at once, so that a later failure does not lose it. */
function keep(name: keyof typeof tables, table: string): void {
  tables[name] = table;
  say(`${table}\n`);
}

async function addWrite(replicated: Replicated, options: Options): Promise<void> {
  writes.push(await measureWrite(replicated, options));
  keep('writes', formatTable(writes));
}

async function measureLarge(large: Replicated, options: Options): Promise<void> {
  const { parts, settleSeconds } = options;
  const addMemory = async (when: string): Promise<void> => {
    if (!parts.has('memory')) return;
    memory.push(await measureResident(when, large, settleSeconds));
    keep('memory', formatTable(memory));
  };
  const { programMs, standbysMs } = large.adoption;
  const seconds = [programMs, standbysMs].map((ms) => (ms / 1000).toFixed(1));
  keep('start', formatTable([ADOPTION_HEAD, [describe(large.contents), ...seconds]]));
  await addMemory('after the first start');
  if (parts.has('idle')) keep('idle', await measureIdle(large, options));
  if (parts.has('wal-large')) {
    await addWrite(large, options);
    await addMemory('after the writes');
  }
  if (parts.has('takeover')) {
    keep('takeover', await measureTakeover(large, options));
    await addMemory('after the takeovers');
  }
}

async function measure(options: Options): Promise<void> {
  const { parts, folders } = options;
  const measureWriteTo = async (part: Part & keyof typeof folders): Promise<void> => {
    if (parts.has(part)) await withReplicated(folders[part], (it) => addWrite(it, options));
  };
  await measureWriteTo('wal-small');
  if (LARGE_PARTS.some((part) => parts.has(part))) {
    await withReplicated(folders.large, (large) => measureLarge(large, options));
  }
  await measureWriteTo('journal-small');
  await measureWriteTo('journal-medium');
  await measureWriteTo('append');
  if (parts.has('writers')) keep('writers', await measureWriters(folders['wal-small'], options));
  if (parts.has('upload')) keep('upload', await measureUpload(options.uploadMb, options));
}

await runProgram(async () => {
  const options = parseOptions();
  if (options === undefined) return console.log(USAGE);
  const obstacle = whyNoLinux('"bellwether run"');
  if (obstacle !== undefined) throw new Error(obstacle);
  await measure(options);
  publish('run-data', Object.values(tables).filter(Boolean), options.write);
});
