import type { Deployment } from '../deployment.ts';
import type { BadJob } from '../workload.ts';
import type { Promises } from './promises.ts';
import type { SimulatedProcess } from './simulated-process.ts';

/** Around the timeouts, so that some blocks cost a session and some do not. */
const BLOCK_MS = [1_000, 3_500, 7_000, 33_000];
/** The time that an exiting process gives its consensus. */
export const EXIT_DELAY_MS = 100;

/** An error in the job's context, one that has lost its context, or a segmentation fault. */
const MANNERS = ['own', 'outside', 'silent'] as const;

/** The harm that bad jobs do to their replicas, and the check that the cluster survives it. */
export class BadJobs {
  /** The kind of the job that is doing harm, if any. */
  kind: BadJob | undefined;
  readonly #deployment: Deployment;
  readonly #promises: Promises;
  #strikesLeft = 0;
  #manner: (typeof MANNERS)[number] = 'own';
  #runSingleton: (() => void) | undefined;

  constructor(deployment: Deployment, promises: Promises) {
    this.#deployment = deployment;
    this.#promises = promises;
  }

  /** The job ends with its first run after this many harmful ones. */
  begin(kind: BadJob, strikes: number): void {
    const { random, voters } = this.#deployment;
    // Without evidence from its context, a job takes two replicas before it is blamed.
    this.#manner = this.#deployment.tolerates(voters.slice(0, 2)) ? random.pick(MANNERS) : 'own';
    this.kind = kind;
    this.#strikesLeft = strikes;
    this.#runSingleton?.();
  }

  end(): void {
    this.kind = undefined;
  }

  /** The singleton has started. It can turn bad at any time until the signal aborts. */
  onSingleton(process: SimulatedProcess, signal: AbortSignal): void {
    const { path } = process.latest!;
    this.#runSingleton = () =>
      void (signal.aborted || this.run('crashing-singleton', process, path));
    this.#runSingleton();
  }

  /** A run of a job that may be bad. It never resolves if the process crashes. */
  async run(kind: BadJob, process: SimulatedProcess, path: string | undefined): Promise<void> {
    const { replica } = process;
    if (kind !== this.kind) return;
    if (this.#strikesLeft === 0) return this.end();
    this.#strikesLeft -= 1;
    replica.note(`fault: ${kind}, ${this.#manner}`);
    const { world, random } = this.#deployment;
    if (kind === 'blocking-item') {
      world.after(random.pick(BLOCK_MS), replica.pause('loop'));
      return new Promise((resolve) => replica.thread.post(0, resolve));
    }
    world.after(random.pick([0, 0, 50, 400]), () => this.#crash(process, path));
    return new Promise(() => undefined);
  }

  #crash(process: SimulatedProcess, path: string | undefined): void {
    const { replica } = process;
    const deployment = this.#deployment;
    const down = deployment.pods.filter((pod) => pod.replica.node === undefined);
    if (!deployment.tolerates([replica.pod, ...down])) {
      const what = `the ${this.kind} kills ${replica.name}, whose vote is needed`;
      return this.#promises.fail('majorityKept', what);
    }
    if (this.#manner === 'silent') return replica.exit();
    process.fail(this.#manner === 'own' ? path : undefined);
    deployment.world.after(EXIT_DELAY_MS, () => replica.exit());
  }
}
