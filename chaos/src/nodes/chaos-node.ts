import { appendFileSync, chmodSync, cpSync, mkdirSync, readFileSync } from 'node:fs';
import { renameSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  consensusProcess,
  signalProcess,
  TestServer,
  WallClocks,
  wipeData,
} from '@bellwether/testbed';
import type { Command, Deployment, SmallDisk } from '@bellwether/testbed';
import { DISK_BYTES, DISK_FAILURE_MS_MAX, START_MS_MAX, STOP_MS_MAX } from '../limits.ts';
import { nodeConfig, PORTS } from './node-config.ts';

const CONFIG_FILE = 'node.yaml';
const LOG_FILE = 'log';
/** The log message of a node that exits because of an injected disk failure. */
const DISK_FAILURE = /EIO: i\/o error, injected/;
/** The message explains an exit only if it is this close to the end of the log. */
const LAST_CHARACTERS = 2_000;
const REPLACEMENT_POLL_MS = 500;

export interface ChaosNodeOptions {
  readonly id: number;
  readonly deployment: Deployment;
  /** The directory for its configuration, log and disk. */
  readonly directory: string;
  /** Called before each start. */
  readonly bellwether: () => Command;
  readonly clocks: WallClocks | undefined;
}

/** A server with its own disk and clock, which several faults may affect at the same time. */
export class ChaosNode extends TestServer {
  readonly id: number;
  readonly disk: SmallDisk;
  readonly dataDirectory: string;
  /** Descriptions of exits that no request or fault explains. */
  readonly unexpectedEnds: string[] = [];
  /** True if no fault may end its processes. */
  isLasting = false;
  readonly #options: ChaosNodeOptions;
  readonly #logFile: string;
  /** Oldest first. */
  readonly #rotatedLogs: string[] = [];
  /** Number of active faults that may make the node exit. */
  #expectedExits = 0;
  /** Number of callers that keep it down. */
  #holds = 0;
  /** The last time that its disk was failing. */
  #diskFailureMs = -Infinity;

  constructor(options: ChaosNodeOptions) {
    const { id, deployment, directory, bellwether, clocks } = options;
    // Set only for the node's own command: libfaketime does not survive a change of user.
    const clock = Object.entries(clocks?.environmentOf(id) ?? {}).map((pair) => pair.join('='));
    const serve = (): Command => [
      'env',
      ...clock,
      ...bellwether(),
      'serve',
      join(directory, CONFIG_FILE),
    ];
    super(PORTS.client, () => deployment.commandOn(id, serve()), {
      name: `node ${id}`,
      host: deployment.addressOf(id),
      // Without the trait `tls`, the proof covers plaintext between the nodes.
      environment: { ...deployment.variablesOf(id), BELLWETHER_ALLOW_PLAINTEXT: 'true' },
      outputTo: { file: join(directory, LOG_FILE) },
      isDetached: true,
      servingMsMax: START_MS_MAX,
      stopMsMax: STOP_MS_MAX,
      onProblem: (text) => this.unexpectedEnds.push(text),
    });
    this.#options = options;
    this.#logFile = join(directory, LOG_FILE);
    this.id = id;
    const disk = join(directory, 'disk');
    mkdirSync(disk, { recursive: true });
    this.disk = deployment.mount(disk, DISK_BYTES);
    this.dataDirectory = deployment.environment.mountPoint ? disk : join(disk, 'data');
  }

  /** True if it has a process that is not paused. */
  get isActive(): boolean {
    return this.isRunning && !this.isPaused;
  }

  /** Includes the rotated logs. */
  override get output(): string {
    return this.#rotatedLogs.map((file) => readFileSync(file, 'utf8')).join('') + super.output;
  }

  /** False from a rotation until the node writes to the new file. */
  get hasReopenedLog(): boolean {
    return statSync(this.#logFile).size > 0;
  }

  /** Does what logrotate does, unless the node is so new that it may have no signal handler yet. */
  async rotateLog(): Promise<void> {
    const { pid } = this;
    if ((await this.fourLetterWord('ruok')) === undefined || this.pid !== pid) return;
    const rotated = `${this.#logFile}.${this.#rotatedLogs.length + 1}`;
    renameSync(this.#logFile, rotated);
    this.#rotatedLogs.push(rotated);
    // The node's user may be unable to create the file.
    appendFileSync(this.#logFile, '');
    chmodSync(this.#logFile, 0o666);
    this.signal('SIGHUP');
  }

  /** Rewrites its configuration. A newcomer's data is wiped. */
  configure(members: readonly number[], as: 'founder' | 'newcomer'): void {
    const { id, deployment, directory } = this.#options;
    const { dataDirectory } = this;
    const configFile = join(directory, CONFIG_FILE);
    if (as === 'newcomer') this.wipe();
    writeFileSync(configFile, nodeConfig({ id, deployment, dataDirectory, members, as }));
  }

  /** Removes its data. The node must be stopped. */
  wipe(): void {
    wipeData(this.dataDirectory);
  }

  /** Does nothing if the node is running or kept down. */
  override start(): void {
    if (!this.isRunning && this.#holds === 0) super.start();
  }

  /** Prevents the node from starting until the returned function is called. */
  keepDown(): () => void {
    this.#holds += 1;
    return () => void (this.#holds -= 1);
  }

  /** kill -9 of one of its processes, or of the only one so far. The other must then exit. */
  async killOne(which: 'service' | 'consensus'): Promise<void> {
    const { pid } = this;
    if (!this.isRunning || pid === undefined) return;
    signalProcess(which === 'service' ? pid : (consensusProcess(pid) ?? pid), 'SIGKILL');
    // A node that is still loading replaces its consensus process.
    const timer = setInterval(() => {
      const replacement = consensusProcess(pid);
      if (replacement !== undefined) signalProcess(replacement, 'SIGKILL');
    }, REPLACEMENT_POLL_MS);
    await this.exitAfter(`the kill of its ${which} process`);
    clearInterval(timer);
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

  /** Copies the data off its temporary disk. The node must be stopped. */
  saveData(): void {
    cpSync(this.dataDirectory, join(this.#options.directory, 'data'), { recursive: true });
  }

  protected override onExit(): void {
    if (this.pid !== undefined) WallClocks.cleanUpAfter(this.pid);
    if (this.#expectedExits === 0 && !this.#hasEndedByItsDisk) super.onExit();
  }

  get #hasEndedByItsDisk(): boolean {
    const isRecent = performance.now() - this.#diskFailureMs < DISK_FAILURE_MS_MAX;
    return isRecent && DISK_FAILURE.test(this.logTail.slice(-LAST_CHARACTERS));
  }
}
