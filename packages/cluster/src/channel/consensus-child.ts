import { spawn, type ChildProcess } from 'node:child_process';
import type { Socket } from 'node:net';
import { fileURLToPath } from 'node:url';
import { LIMITS } from '../limits.ts';

/** Where that process finds its end of the channel. */
export const SERVICE_FD = 3;

/** Network buffers would otherwise trigger a full collection several times a second. */
const HEAP_SETTING = `--initial-old-space-size=${LIMITS.consensusHeapMibMin}`;

let spare: ConsensusChild | undefined;

/**
 * Starts the process for the next node now, so that its start is quick: most of that is this process loading its code.
 * It opens no file and no port until then.
 */
export function startConsensusAhead(): void {
  if (spare !== undefined) return;
  spare = new ConsensusChild();
  // It would end by itself, but keep the output of a start that failed open until it has loaded.
  process.once('exit', () => spare?.kill());
}

/** The one that was started ahead, if it lives; else a new one. */
export function takeConsensusChild(): ConsensusChild {
  const child = spare;
  spare = undefined;
  return child === undefined || child.ending !== undefined ? new ConsensusChild() : child;
}

/** The process that has a node's consensus (see consensus-main.ts), as its service sees it. */
export class ConsensusChild {
  readonly #child: ChildProcess;
  #ending: string | undefined;

  /** Starts it. It ends by itself when this process does, and takes no notice of signals that ask to end. */
  constructor() {
    const script = fileURLToPath(new URL('./consensus-process.js', import.meta.url));
    this.#child = spawn(process.execPath, [HEAP_SETTING, script], {
      // On Windows a pending read blocks writes to a 'pipe'. Elsewhere the two are the same.
      stdio: ['ignore', 'inherit', 'inherit', 'overlapped'],
    });
    this.#child.on('error', (error) => (this.#ending ??= `could not be started: ${error.message}`));
    this.#child.on('exit', (code, signal) => {
      this.#ending ??= signal === null ? `ended with code ${code}` : `was killed by ${signal}`;
    });
  }

  /** To it; undefined when it could not be started. */
  get stream(): Socket | undefined {
    return (this.#child.stdio as ChildProcess['stdio'] | undefined)?.[SERVICE_FD] as unknown as
      Socket | undefined;
  }

  kill(): void {
    this.#child.kill('SIGKILL');
  }

  /** How it ended, once that is known: "was killed by SIGKILL". */
  get ending(): string | undefined {
    return this.#ending;
  }
}
