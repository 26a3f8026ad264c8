import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/**
 * The faults that can be injected into a node:
 *
 * - diskStuck: writes and flushes do not return.
 * - diskSlow: they take longer.
 * - diskFails: they fail with EIO and have no effect.
 * - serviceBusy: the service thread spins.
 */
export type NodeFault = 'diskStuck' | 'diskSlow' | 'diskFails' | 'serviceBusy';

const FAULTS: readonly NodeFault[] = ['diskStuck', 'diskSlow', 'diskFails', 'serviceBusy'];
const PRELOAD = fileURLToPath(new URL('./faults-preload.js', import.meta.url));

/** The flush times of a healthy disk. */
export interface FlushTimes {
  readonly msMin: number;
  readonly msMax: number;
  /** The share of flushes that take up to `longMsMax` instead. */
  readonly longShare: number;
  readonly longMsMax: number;
}

/**
 * Injects faults inside nodes. Start them with `environmentOf`, which makes Node.js preload the
 * injecting module; nodes started without it are unaffected.
 */
export class NodeFaults {
  readonly #directory: string;
  readonly #preload: string;

  /**
   * @param directory holds a subdirectory per node, in which files signal its faults
   * @param preload a copy of the injecting module, for a user that cannot read the checkout
   */
  constructor(directory: string, preload = PRELOAD) {
    this.#preload = pathToFileURL(preload).href;
    this.#directory = directory;
  }

  /** Returns the environment variables for a node's process. */
  environmentOf(id: number, flushes?: FlushTimes): Readonly<Record<string, string>> {
    mkdirSync(this.#of(id), { recursive: true });
    return {
      NODE_OPTIONS: `--import ${this.#preload}`,
      BELLWETHER_TEST_FAULTS: this.#of(id),
      ...(flushes && { BELLWETHER_TEST_FLUSHES: JSON.stringify(flushes) }),
    };
  }

  /** @param delayMs the added latency, for diskSlow */
  begin(id: number, fault: NodeFault, delayMs = 0): void {
    writeFileSync(join(this.#of(id), fault), String(delayMs));
  }

  end(id: number, fault: NodeFault): void {
    rmSync(join(this.#of(id), fault), { force: true });
  }

  endAll(id: number): void {
    for (const fault of FAULTS) this.end(id, fault);
  }

  #of(id: number): string {
    return join(this.#directory, String(id));
  }
}
