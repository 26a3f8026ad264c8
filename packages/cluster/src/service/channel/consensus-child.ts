import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { LIMITS } from '../../shared/limits.ts';
import { SERVICE_FD } from '../../shared/channel/service-fd.ts';

/** Network buffers would otherwise trigger a full collection several times a second. */
const HEAP_SETTING = `--initial-old-space-size=${LIMITS.consensusHeapMibMin}`;

let spare: ConsensusChild | undefined;

/**
 * Spawns the consensus process early, because loading its code is most of a node's startup time. It
 * opens no file or port until a node uses it.
 */
export function startConsensusAhead(): void {
  if (spare !== undefined) return;
  spare = new ConsensusChild();
  // It would exit anyway, but until it has loaded it would hold a failed start's output open.
  process.once('exit', () => spare?.kill());
}

/** Returns the process that was spawned early if it is alive, else a new one. */
export function takeConsensusChild(): ConsensusChild {
  const child = spare;
  spare = undefined;
  const isAlive = child !== undefined && child.ending === undefined && !child.stream?.destroyed;
  return isAlive ? child : new ConsensusChild();
}

/** The service's handle on the consensus process (see consensus-main.ts). */
export class ConsensusChild {
  readonly #child: ChildProcess;
  #ending: string | undefined;

  /** Spawns the process. It exits when this one does, and ignores termination signals. */
  constructor() {
    const script = fileURLToPath(
      new URL('../../consensus/channel/consensus-process.js', import.meta.url),
    );
    this.#child = spawn(process.execPath, [HEAP_SETTING, script], {
      // On Windows a pending read blocks writes to a 'pipe'. Elsewhere the two are the same.
      stdio: ['ignore', 'inherit', 'inherit', 'overlapped'],
    });
    this.#child.on('error', (error) => (this.#ending ??= `could not be started: ${error.message}`));
    this.#child.on('exit', (code, signal) => {
      this.#ending ??= signal === null ? `ended with code ${code}` : `was killed by ${signal}`;
    });
  }

  /** The channel to the process; undefined if it could not be spawned. */
  get stream(): Socket | undefined {
    return (this.#child.stdio as ChildProcess['stdio'] | undefined)?.[SERVICE_FD] as unknown as
      Socket | undefined;
  }

  /** Its channel closes before its exit is reported. Resolves with `ending`, or after a limit. */
  async waitForEnding(): Promise<string | undefined> {
    const signal = AbortSignal.timeout(LIMITS.consensusExitMsMax);
    if (this.#ending === undefined)
      await once(this.#child, 'exit', { signal }).catch(() => undefined);
    return this.#ending;
  }

  /** True if SIGHUP came before the process could ignore it, and so before it had read anything. */
  get wasHungUp(): boolean {
    return this.#child.signalCode === 'SIGHUP';
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /** Describes its exit, once known: "was killed by SIGKILL". */
  get ending(): string | undefined {
    return this.#ending;
  }
}
