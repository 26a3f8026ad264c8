import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';

/**
 * What can be wrong inside a node:
 *
 * - diskStuck: writes and flushes don't return.
 * - diskSlow: each takes longer.
 * - diskFails: each fails with EIO and does nothing.
 * - serviceBusy: the service thread is busy with nothing.
 */
export type NodeFault = 'diskStuck' | 'diskSlow' | 'diskFails' | 'serviceBusy';

const FAULTS: readonly NodeFault[] = ['diskStuck', 'diskSlow', 'diskFails', 'serviceBusy'];
const PRELOAD = fileURLToPath(new URL('./faults-preload.js', import.meta.url));

/** How long every flush of a healthy disk takes. */
export interface FlushTimes {
  readonly msMin: number;
  readonly msMax: number;
  /** The share of flushes that take up to `longMsMax` instead. */
  readonly longShare: number;
  readonly longMsMax: number;
}

/**
 * Makes nodes fail from inside. They have to be started with `environmentOf`, which has Node.js
 * load a module before the node's own code; a node without that environment knows nothing of
 * faults.
 */
export class NodeFaults {
  readonly #directory: string;
  readonly #preload: string;

  /**
   * @param directory for a subdirectory of each node, which looks there for what is wrong with it
   * @param preload a copy of the module that injects them, for a user who can't read the checkout
   */
  constructor(directory: string, preload = PRELOAD) {
    this.#preload = pathToFileURL(preload).href;
    this.#directory = directory;
  }

  /** Variables for the process of a node. */
  environmentOf(id: number, flushes?: FlushTimes): Readonly<Record<string, string>> {
    mkdirSync(this.#of(id), { recursive: true });
    return {
      NODE_OPTIONS: `--import ${this.#preload}`,
      BELLWETHER_TEST_FAULTS: this.#of(id),
      ...(flushes && { BELLWETHER_TEST_FLUSHES: JSON.stringify(flushes) }),
    };
  }

  /** @param delayMs of diskSlow: how much longer everything takes */
  begin(id: number, fault: NodeFault, delayMs = 0): void {
    writeFileSync(join(this.#of(id), fault), String(delayMs));
  }

  end(id: number, fault: NodeFault): void {
    rmSync(join(this.#of(id), fault), { force: true });
  }

  /** All that is wrong with a node. */
  endAll(id: number): void {
    for (const fault of FAULTS) this.end(id, fault);
  }

  #of(id: number): string {
    return join(this.#directory, String(id));
  }
}
