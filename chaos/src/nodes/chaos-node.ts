import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import {
  closeSync,
  cpSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import {
  askFourLetterWord,
  askMode,
  consensusProcess,
  signalNode,
  signalProcess,
  WallClocks,
  type Deployment,
  type SmallDisk,
} from '@bellwether/testbed';
import { DISK_FAILURE_MS_MAX, STOP_MS_MAX } from '../limits.ts';
import { nodeConfig, PORTS } from './node-config.ts';

type Command = readonly [string, ...string[]];

const LOG_TAIL_CHARACTERS = 2_000;
/** The log message of a node that exits because of an injected disk failure. */
const DISK_FAILURE = /EIO: i\/o error, injected/;

export interface ChaosNodeOptions {
  readonly id: number;
  readonly deployment: Deployment;
  readonly dataDirectory: string;
  readonly configFile: string;
  readonly logFile: string;
  readonly disk: SmallDisk;
  /** Returns the command that runs the node on its machine. */
  readonly command: (configFile: string) => Command;
  readonly environment: Readonly<Record<string, string>>;
}

/** The reply to `dgst`. Equal digests at equal zxids mean equal trees. */
export interface TreeDigest {
  readonly zxid: string;
  readonly digest: string;
}

/** One server, across restarts. */
export class ChaosNode {
  readonly id: number;
  readonly address: string;
  readonly disk: SmallDisk;
  readonly dataDirectory: string;
  /** Descriptions of exits that no request or fault explains. */
  readonly unexpectedEnds: string[] = [];
  readonly #options: ChaosNodeOptions;
  #child: ChildProcess | undefined;
  #isPaused = false;
  /** Number of active faults that may make the node exit. */
  #expectedExits = 0;
  /** Number of callers that keep it down. */
  #holds = 0;
  /** The last time that its disk was failing. */
  #diskFailureMs = -Infinity;

  constructor(options: ChaosNodeOptions) {
    this.#options = options;
    this.id = options.id;
    this.address = options.deployment.addressOf(options.id);
    this.disk = options.disk;
    this.dataDirectory = options.dataDirectory;
  }

  /** True if it has a process that is not paused. */
  get isRunning(): boolean {
    return this.#child !== undefined && !this.#isPaused;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  get isDown(): boolean {
    return this.#child === undefined;
  }

  /** host:port for the clients of the group with this port. */
  addressAt(port: number): string {
    return `${this.address}:${port}`;
  }

  /** Rewrites its configuration. A newcomer's data is wiped. */
  configure(members: readonly number[], as: 'founder' | 'newcomer'): void {
    const { id, deployment, dataDirectory, configFile } = this.#options;
    if (as === 'newcomer') this.wipe();
    writeFileSync(configFile, nodeConfig({ id, deployment, dataDirectory, members, as }));
  }

  /** Removes its data. The node must be stopped. */
  wipe(): void {
    const names = readdirSync(this.dataDirectory).filter((name) => name !== 'lost+found');
    for (const name of names)
      rmSync(join(this.dataDirectory, name), { recursive: true, force: true });
  }

  /** Does nothing if the node is running or kept down. */
  start(): void {
    if (this.#child !== undefined || this.#holds > 0) return;
    const { command, configFile, logFile, environment } = this.#options;
    const [program, ...args] = command(configFile);
    const log = openSync(logFile, 'a');
    const child = spawn(program, args, {
      stdio: ['ignore', log, log],
      // A separate process group, so that Ctrl-C reaches only this program, which stops the nodes.
      detached: true,
      env: { ...process.env, ...environment },
    });
    closeSync(log);
    this.#child = child;
    child.once('error', (error) => this.unexpectedEnds.push(`node ${this.id}: ${error.message}`));
    child.once('exit', (code, signal) => this.#onExit(child, code, signal));
  }

  /** Prevents the node from starting until the returned function is called. */
  keepDown(): () => void {
    this.#holds += 1;
    return () => void (this.#holds -= 1);
  }

  /** kill -9 of all its processes; resolves once the one that was started is gone. */
  kill(): Promise<void> {
    return this.#end(() => this.#signal('SIGKILL'));
  }

  /** kill -9 of one of its processes, or of the only one so far. The other must then exit. */
  killOne(which: 'service' | 'consensus'): Promise<void> {
    return this.#endInTime(`the kill of its ${which} process`, ({ pid = NaN }) => {
      signalProcess(which === 'service' ? pid : (consensusProcess(pid) ?? pid), 'SIGKILL');
    });
  }

  /** Kills the node without waiting, when this program exits. */
  killNow(): void {
    this.#signal('SIGKILL');
    if (this.#child?.pid !== undefined) WallClocks.cleanUpAfter(this.#child.pid);
  }

  /** Sends SIGTERM and resolves once the process has exited. Failing to exit is reported. */
  stop(): Promise<void> {
    return this.#endInTime('SIGTERM', (child) => void child.kill('SIGTERM'));
  }

  pause(): void {
    this.#isPaused = true;
    this.#signal('SIGSTOP');
  }

  resume(): void {
    this.#isPaused = false;
    this.#signal('SIGCONT');
  }

  /** Records that the disk is failing, so that an exit which reports it is expected. */
  noteDiskFailure(): void {
    this.#diskFailureMs = performance.now();
  }

  /** Marks exits as expected until the returned function is called. */
  expectExit(): () => void {
    let isOver = false;
    this.#expectedExits += 1;
    return () => {
      this.#expectedExits -= isOver ? 0 : 1;
      isOver = true;
    };
  }

  /** Resolves once its process has ended, or the time is up. */
  async waitForEnd(timeoutMs: number): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    const timeout = new AbortController();
    const late = sleep(timeoutMs, undefined, { signal: timeout.signal }).catch(() => undefined);
    await Promise.race([once(child, 'exit'), late]);
    timeout.abort();
  }

  /** Copies the data off its temporary disk. The node must be stopped. */
  saveData(): void {
    const { dataDirectory, configFile } = this.#options;
    cpSync(dataDirectory, join(dirname(configFile), 'data'), { recursive: true });
  }

  /** Returns the mode from `srvr`, or undefined while the node is not serving. */
  mode(port: number = PORTS.client): Promise<string | undefined> {
    return askMode(this.addressAt(port));
  }

  ask(word: string, port: number): Promise<string | undefined> {
    return askFourLetterWord(this.addressAt(port), word);
  }

  async treeDigest(port: number): Promise<TreeDigest | undefined> {
    const answer = (await this.ask('dgst', port)) ?? '';
    const zxid = /^zxid (\S+)/m.exec(answer)?.[1];
    const digest = /^digest (\S+)/m.exec(answer)?.[1];
    return zxid === undefined || digest === undefined ? undefined : { zxid, digest };
  }

  /** The end of its log. */
  get logTail(): string {
    return readFileSync(this.#options.logFile, 'utf8').slice(-LOG_TAIL_CHARACTERS);
  }

  #signal(signal: 'SIGSTOP' | 'SIGCONT' | 'SIGKILL'): void {
    if (this.#child?.pid !== undefined) signalNode(this.#child.pid, signal);
  }

  async #end(strike: (child: ChildProcess) => void): Promise<void> {
    const child = this.#child;
    if (child === undefined) return;
    const endExpectation = this.expectExit();
    const exit = once(child, 'exit');
    strike(child);
    await exit;
    endExpectation();
  }

  /** A node that does not exit in time is reported and killed, so that the round can continue. */
  async #endInTime(cause: string, strike: (child: ChildProcess) => void): Promise<void> {
    const timeout = new AbortController();
    const late = sleep(STOP_MS_MAX, 'late', { signal: timeout.signal }).catch(() => 'over');
    const outcome = await Promise.race([this.#end(strike), late]);
    timeout.abort();
    if (outcome !== 'late') return;
    const what = `node ${this.id} did not stop within ${STOP_MS_MAX / 1000} s of ${cause}`;
    this.unexpectedEnds.push(what);
    await this.kill();
  }

  get #hasEndedByItsDisk(): boolean {
    const isRecent = performance.now() - this.#diskFailureMs < DISK_FAILURE_MS_MAX;
    return isRecent && DISK_FAILURE.test(this.logTail);
  }

  #onExit(child: ChildProcess, code: number | null, signal: NodeJS.Signals | null): void {
    if (this.#child === child) this.#child = undefined;
    if (child.pid !== undefined) WallClocks.cleanUpAfter(child.pid);
    this.#isPaused = false;
    if (this.#expectedExits > 0 || this.#hasEndedByItsDisk) return;
    const how = signal ?? `exit code ${code}`;
    this.unexpectedEnds.push(`node ${this.id} exited unexpectedly (${how}):\n${this.logTail}`);
  }
}
