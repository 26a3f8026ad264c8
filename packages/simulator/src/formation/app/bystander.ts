import type { Deployment } from '../deployment.ts';
import { drawSilence } from '../faults.ts';
import { type Script, until, untilSettled } from '../waits.ts';
import { EXIT_DELAY_MS } from './bad-jobs.ts';
import type { Held, Promises } from './promises.ts';
import type { SimulatedProcess } from './simulated-process.ts';

/** What a queue item must outlast, and a time that it cannot. */
const PATIENT_MS = 20_000;
const SILENT_MS_MAX = 40_000;
const MOVE_MS = 3_000;
const ROUTE_CRASHES = 4;

/** A healthy item that runs for as long as a step needs, while its replicas have other troubles. */
export class Bystander {
  readonly #deployment: Deployment;
  readonly #promises: Promises;
  readonly #runs: { readonly process: SimulatedProcess; readonly held: Held }[] = [];
  isFinished = false;

  constructor(deployment: Deployment, promises: Promises) {
    this.#deployment = deployment;
    this.#promises = promises;
  }

  onRun(process: SimulatedProcess, held: Held): void {
    this.#runs.push({ process, held });
  }

  /** A request crashes each replica that runs the item, which must move at once every time. */
  *crashRoutes(): Script {
    const { world } = this.#deployment;
    yield* this.#untilRun(1);
    for (let run = 1; run <= ROUTE_CRASHES; run++) {
      yield* untilSettled(this.#deployment);
      yield 1_000;
      const { process } = this.#runs.at(-1)!;
      process.replica.note('fault: crashing-route');
      process.fail(undefined);
      world.after(EXIT_DELAY_MS, () => process.replica.exit());
      yield* this.#untilRun(run + 1, MOVE_MS);
    }
    this.isFinished = true;
  }

  /** Its replica is cut off, blocked or frozen. The ledger checks that it never has two holders. */
  *silenceHolder(): Script {
    const deployment = this.#deployment;
    const { random } = deployment;
    yield* this.#untilRun(1);
    yield random.range(0, 3_000);
    const { process, held } = this.#runs[0]!;
    const durationMs = random.pick([1_500, PATIENT_MS, random.range(0, SILENT_MS_MAX)]);
    const fault = drawSilence(deployment);
    process.replica.note(`fault: ${fault.name} for ${durationMs} ms`);
    const end = fault.begin(deployment, process.replica.pod);
    yield durationMs;
    end();
    yield* untilSettled(deployment);
    if (durationMs <= PATIENT_MS && (held.signal.aborted || this.#runs.length > 1))
      this.#promises.fail(
        'sessionKept',
        `an item has not outlasted ${durationMs} ms of ${fault.name}`,
      );
    this.isFinished = true;
  }

  #untilRun(count: number, waitMsMax?: number): Script {
    const obstacle = () =>
      this.#runs.length < count ? 'the healthy item does not run' : undefined;
    return until(this.#deployment, obstacle, 'progress', waitMsMax);
  }
}
