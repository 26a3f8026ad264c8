/*
 * The folder's state machine on simulated nodes, beside a model that keeps whole files. Several
 * writers take over from each other, and keep sending when they have been replaced.
 * BELLWETHER_FOLDER_SEEDS=500 runs more seeds.
 */
import { crc32 } from 'node:zlib';
import type { CommandContext } from '@bellwether/cluster';
import {
  BLOCK_BYTES,
  blocksIn,
  checksumOfBlock,
  decode,
  type Edit,
  encode,
  type Entry,
  FolderState,
  inLists,
  type Operation,
  slotOf,
  Tree,
} from '@bellwether/folder/testing';
import { expect, test } from 'vitest';
import { type RandomSource, simulate, type WorkloadContext } from '../src/index.ts';

const SEEDS = Number(process.env['BELLWETHER_FOLDER_SEEDS'] ?? 6);
const FILES = ['data/a', 'data/b', 'data/sub/c'];
const ATTRIBUTES = { mode: 0o644, uid: 0, gid: 0, mtimeUs: 0, target: '' };

/** The checksum of each published file. */
type Answer = Readonly<Record<string, number>>;

class InMemory extends FolderState {
  readonly #blocks: Buffer[] = [Buffer.alloc(BLOCK_BYTES)];

  add(block: Buffer): readonly [number, number] {
    return [this.#blocks.push(Buffer.from(block)) - 1, checksumOfBlock(block)];
  }

  read(entry: Entry, firstBlock: number, into: Buffer): void {
    for (let at = 0; at < into.length / BLOCK_BYTES; at++)
      this.#blocks[slotOf(entry, firstBlock + at)]!.copy(into, at * BLOCK_BYTES);
  }
}

class Machine {
  state: FolderState;
  readonly #create: () => FolderState;

  constructor(create: () => FolderState) {
    this.state = (this.#create = create)();
  }

  apply(command: Uint8Array, { index }: CommandContext): boolean {
    return this.state.execute(command, index).isAccepted;
  }

  query(): Answer {
    const sums = FILES.flatMap((path) => {
      const entry = this.state.tree.published(path);
      if (entry === undefined) return [];
      const bytes = Buffer.alloc(blocksIn(entry.size) * BLOCK_BYTES);
      this.state.read(entry, 0, bytes);
      return [[path, crc32(bytes.subarray(0, entry.size))] as const];
    });
    return Object.fromEntries(sums);
  }

  snapshot(): Iterable<Uint8Array> {
    const operations = this.state.withBytes(this.state.tree.freeze().operations());
    return (function* () {
      for (const list of inLists(operations, BLOCK_BYTES)) yield encode(list);
    })();
  }

  restore() {
    const state = this.#create();
    return {
      write: (chunk: Uint8Array) => decode(chunk).forEach((it) => state.apply(it)),
      end: () => void (this.state = state),
    };
  }

  digest(): string {
    const { digest, position, version } = this.state.tree;
    return JSON.stringify([digest, position, version, this.query()]);
  }
}

class Model {
  #draft = new Map<string, Buffer>();
  #published = new Map<string, Buffer>();
  #writer = { token: 0, session: 0, sequence: 0 };

  apply(command: Uint8Array, { index }: CommandContext): boolean {
    const [first, ...rest] = decode(command);
    const { token, session, sequence } = this.#writer;
    if (first?.type === 'begin' && first.token >= token) {
      this.#writer = { token: first.token, session: index, sequence: 0 };
      this.#draft = new Map(this.#published);
      return true;
    }
    if (first?.type !== 'continue' || first.session !== session || first.sequence !== sequence)
      return false;
    this.#writer.sequence += 1;
    for (const it of rest) this.#perform(it);
    return true;
  }

  query(): Answer {
    return Object.fromEntries([...this.#published].map(([path, bytes]) => [path, crc32(bytes)]));
  }

  #perform(it: Operation): void {
    const draft = this.#draft;
    if (it.type === 'publish') this.#published = new Map(draft);
    else if (it.type === 'copy') draft.set(it.path, draft.get(it.from)!);
    else if (it.type === 'put' && it.kind === 'file')
      draft.set(
        it.path,
        Buffer.concat([draft.get(it.path) ?? Buffer.of(), Buffer.alloc(it.size)], it.size),
      );
    else if (it.type === 'write') {
      const bytes = Buffer.from(draft.get(it.path)!);
      bytes.set(it.bytes, it.offset);
      draft.set(it.path, bytes);
    } else if (it.type === 'remove') {
      for (const path of draft.keys()) if (`${path}/`.startsWith(`${it.path}/`)) draft.delete(path);
    }
  }
}

/** They are valid in any state. */
function randomEdits(random: RandomSource): readonly Edit[] {
  if (random.chance(0.1)) return [{ type: 'remove', path: random.pick([...FILES, 'data/sub']) }];
  const [path, size] = [random.pick(FILES), random.between(1, 3 * BLOCK_BYTES)];
  const offset = random.between(0, size - 1);
  const length = random.between(1, Math.min(size - offset, random.pick([50, size])));
  const bytes = Buffer.alloc(length, random.between(0, 3));
  return [
    ...['data', 'data/sub'].map(
      (it) => ({ type: 'put', path: it, kind: 'directory', size: 0, ...ATTRIBUTES }) as const,
    ),
    { type: 'put', path, kind: 'file', size, ...ATTRIBUTES },
    { type: 'write', path, offset, bytes },
    ...(random.chance(0.2)
      ? [{ type: 'copy', path: random.pick(FILES), from: path } as const]
      : []),
  ];
}

/** Returns the number of commands that have published a draft. */
function run(seed: number, create: () => FolderState): number {
  /** By client. A writer learns of its session from any node that has applied its `begin`. */
  const writers = new Map<number, { token: number; session: number; sequence: number }>();
  const published = new Set<number>();
  let [tokens, version] = [0, 0];
  const workload = ({ random, client }: WorkloadContext) => {
    if (random.chance(0.2)) return { query: null };
    const writer = writers.get(client);
    if (writer === undefined || random.chance(writer.token === tokens ? 0.1 : 0.02)) {
      writers.set(client, { token: ++tokens, session: 0, sequence: 0 });
      return { command: encode([{ type: 'begin', token: tokens, replica: `${client}` }]) };
    }
    if (writer.session === 0) return { query: null };
    const first = {
      type: 'continue',
      session: writer.session,
      sequence: writer.sequence++,
    } as const;
    const last = random.chance(0.5) ? [{ type: 'publish', version: ++version } as const] : [];
    return { command: encode([first, ...randomEdits(random), ...last]) };
  };
  const isSound = ({ state: { tree } }: Machine): void => {
    for (const it of writers.values())
      if (it.token === tree.position.token) it.session = tree.position.session;
    published.add(tree.version);
    tree.checkInvariants();
  };
  simulate({
    stateMachine: () => new Machine(create),
    model: () => new Model(),
    workload,
    invariants: { isSound },
    seeds: [seed],
    safetyMs: 1_500,
  });
  return published.size;
}

const seeds = Array.from({ length: SEEDS }, (_, at) => at + 3);

test(
  'the replicas of a folder agree with its model under faults',
  { timeout: SEEDS * 20_000 },
  () => {
    const publications = seeds.map((seed) => run(seed, () => new InMemory(new Tree())));
    expect(publications.reduce((sum, it) => sum + it)).toBeGreaterThan(5 * SEEDS);
  },
);

test(
  "the simulation notices a takeover that keeps its predecessor's draft",
  { timeout: 120_000 },
  () => {
    class Faulty extends InMemory {
      override apply(operation: Operation): readonly Operation[] {
        return operation.type === 'begin' ? [] : super.apply(operation);
      }
    }
    expect(() => seeds.forEach((seed) => run(seed, () => new Faulty(new Tree())))).toThrow(/model/);
  },
);
