import { randomBytes } from 'node:crypto';
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  type Command,
  findFreePortBlock,
  findFreePorts,
  ManagedProcess,
  poll,
  removeDirectory,
  ServerProcess,
} from '@bellwether/testbed';
import { libraryOf } from '../app/replicas.ts';
import { builtFile, checkoutsWith } from '../checkout.ts';
import { READY_TIMEOUT_MS } from '../limits.ts';

export const HOST = '127.0.0.1';
const NAMES = ['a', 'b', 'c'];
/** Discovery, peers, the port that the replica forwards, and `--admin`. */
const PORTS_PER_REPLICA = 4;

const beside = (file: string): string => fileURLToPath(new URL(file, import.meta.url));
export const WEB_PROGRAM: Command = [process.execPath, beside('web-process.js')];

function bellwether(...args: readonly string[]): Command {
  const bundle = builtFile(checkoutsWith(undefined)[0]!, 'packages/bellwether/bundle/cli.js');
  return [process.execPath, bundle, ...args];
}

/** Runs `body` with a new directory, which is also removed after Ctrl-C. */
export async function withDirectory<T>(body: (directory: string) => Promise<T>): Promise<T> {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-bench-'));
  const remove = (): void => removeDirectory(directory);
  process.once('exit', remove);
  try {
    return await body(directory);
  } finally {
    process.off('exit', remove);
    remove();
  }
}

export interface Place {
  readonly name: string;
  /** Where a supervisor accepts the program's clients. */
  readonly port: number;
  readonly adminPort: number;
  /** For the replica's state. */
  readonly directory: string;
  /** For the program's files. It does not exist yet. */
  readonly folder: string;
}

export interface Member extends Place {
  readonly process: ManagedProcess;
}

export interface Roles {
  readonly leader: Member;
  /** The one that runs the program, if they are supervisors. */
  readonly active: Member | undefined;
}

/** A part of the output of `bellwether health --json`. */
interface Health {
  readonly votersAlive: number;
  readonly leader: { readonly node: number } | null;
  readonly names: Readonly<Record<string, string>>;
  readonly program?: {
    readonly details: {
      readonly state: string;
      readonly replica: string | null;
      readonly replicas: readonly { readonly isLeaving: boolean }[];
    };
  } | null;
}

/** Three replicas on loopback, with a secret and a data directory each. */
export class Trio {
  readonly members: readonly Member[];
  readonly #environment: NodeJS.ProcessEnv;

  constructor(firstPort: number, directory: string, commandOf: (place: Place) => Command) {
    const ports = NAMES.map((_, at) => firstPort + at * PORTS_PER_REPLICA);
    // The user's own variables could name a witness, another cluster or another port.
    const inherited = Object.keys(process.env).filter((name) => name.startsWith('BELLWETHER_'));
    this.#environment = {
      ...Object.fromEntries(inherited.map((name) => [name, undefined])),
      PORT: undefined,
      BELLWETHER_DISCOVERY: ports.map((port) => `${HOST}:${port}`).join(),
      BELLWETHER_SECRET: randomBytes(32).toString('hex'),
    };
    this.members = NAMES.map((name, at) => {
      const place = {
        name,
        port: ports[at]! + 2,
        adminPort: ports[at]! + 3,
        directory: join(directory, name),
        folder: join(directory, `${name}-program`, 'data'),
      };
      const environment = { ...this.#environment, BELLWETHER_PORT: `${ports[at]}` };
      const options = { name: `replica ${name}`, environment };
      return { ...place, process: new ManagedProcess(commandOf(place), options) };
    });
  }

  others(member: Member | undefined): readonly Member[] {
    return this.members.filter((it) => it !== member);
  }

  /** Starts the replicas that are down. */
  start(): void {
    for (const { process } of this.members) if (!process.shouldRun) process.start();
  }

  /** Starts them, and waits until all vote and any program is ready. */
  whenHealthy(): Promise<Roles> {
    this.start();
    return poll('three replicas are healthy', READY_TIMEOUT_MS, () => this.#roles(), 200);
  }

  async switchOver(to: Member): Promise<void> {
    const { exitCode, output } = await this.#ask('switchover', to.name);
    if (exitCode !== 0) throw new Error(`the switchover failed: ${output}`);
  }

  async #roles(): Promise<Roles | undefined> {
    for (const { process } of this.members) process.assertRunning();
    const { exitCode, output } = await this.#ask('health', '--json');
    // Degraded is enough: a crash of the program is reported for some minutes.
    if ((exitCode !== 0 && exitCode !== 1) || !output.startsWith('{')) return undefined;
    const { votersAlive, leader: node, names, program } = JSON.parse(output) as Health;
    const named = (name: unknown) => this.members.find((it) => it.name === name);
    const leader = named(node && names[node.node]);
    if (leader === undefined || votersAlive !== NAMES.length) return undefined;
    if (!program) return { leader, active: undefined };
    const { state, replica, replicas } = program.details ?? {};
    const isWhole = replicas?.length === NAMES.length && replicas.every((it) => !it.isLeaving);
    return state === 'running' && isWhole ? { leader, active: named(replica) } : undefined;
  }

  async #ask(...args: readonly string[]): Promise<ServerProcess> {
    const command = new ServerProcess(bellwether(...args), this.#environment);
    if (!(await command.endsWithin(READY_TIMEOUT_MS))) await command.end('SIGKILL');
    return command;
  }
}

function withTrio<T>(
  commandOf: (place: Place) => Command,
  body: (trio: Trio) => Promise<T>,
): Promise<T> {
  return withDirectory(async (directory) => {
    const firstPort = await findFreePortBlock(NAMES.length * PORTS_PER_REPLICA);
    const trio = new Trio(firstPort, directory, commandOf);
    try {
      return await body(trio);
    } catch (error) {
      const logs = trio.members.map(({ process }) => `${process.name}:\n${process.logTail}`);
      throw new Error([(error as Error).message, ...logs].join('\n'), { cause: error });
    } finally {
      await Promise.all(trio.members.map(({ process }) => process.kill()));
    }
  });
}

/** Runs `body` on three replicas of `bellwether run`, which are not started yet. */
export function withSupervisors<T>(
  flags: readonly string[],
  body: (trio: Trio, programPort: number) => Promise<T>,
): Promise<T> {
  return withSupervisorsOf(() => [...flags, '--', ...WEB_PROGRAM], body);
}

/** The same for any program. `argumentsOf` gives a replica's flags, `--` and the command. */
export async function withSupervisorsOf<T>(
  argumentsOf: (place: Place) => readonly string[],
  body: (trio: Trio, programPort: number) => Promise<T>,
): Promise<T> {
  const programPort = (await findFreePorts(1))[0]!;
  const commandOf = (place: Place): Command => {
    const { name, port, directory } = place;
    const own = ['--replica-name', name, '--state-dir', directory];
    const mapping = ['--port', `${HOST}:${port}:${programPort}`];
    // A later --data takes its place.
    return bellwether('run', '--no-data', ...own, ...mapping, ...argumentsOf(place));
  };
  return withTrio(commandOf, (trio) => body(trio, programPort));
}

/** The same with three programs that only call `joinCluster`. */
export function withIdleReplicas<T>(body: (trio: Trio) => Promise<T>): Promise<T> {
  const program = [beside('idle-process.js'), libraryOf()];
  return withTrio(({ name, directory }) => [process.execPath, ...program, directory, name], body);
}

/** Waits for the program, and returns the replica that runs it with the leader. */
export function whenRunning(trio: Trio): Promise<{ leader: Member; active: Member }> {
  return poll('the program runs', READY_TIMEOUT_MS, async () => {
    const { leader, active } = await trio.whenHealthy();
    return active && { leader, active };
  });
}
