/* `npm run proof -- replicas`: see docs/internals/testing.md. */
import { randomInt } from 'node:crypto';
import { appendFileSync, cpSync, mkdirSync, mkdtempSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { RandomSource } from '@bellwether/simulator';
import { installPackage, whyNoNetworks } from '@bellwether/testbed';
import { Deployment } from './deployment.ts';
import {
  describeEvents,
  nowMs,
  readEvents,
  ticksClaimedTwice,
  tokensThatWentBack,
} from './events.ts';
import { describeStep, FIRST_REPLICAS, planSteps, REPLICAS_MAX, type Step } from './steps.ts';
import { Traffic } from './traffic.ts';

const USAGE = `usage: npm run proof -- replicas [--steps 50] [--seed N] [--replicas ${REPLICAS_MAX}]
  --replicas N   the size of the largest scaling, from ${FIRST_REPLICAS} to ${REPLICAS_MAX}`;
const EXIT = { fine: 0, found: 1, usage: 2, impossible: 77, interrupted: 130 } as const;
const PAUSE_MS_MAX = 2_000;
/** Time for the singletons and the cron job to start in the last cluster. */
const LAST_CLUSTER_MS = 3_000;
const PROBLEMS_SHOWN = 20;

interface Options {
  readonly steps: number;
  readonly seed: number;
  readonly replicasMax: number;
}

const inCheckout = (path: string): string =>
  fileURLToPath(new URL(`../../../${path}`, import.meta.url));

/** Copies the installed package, so that a build during the run does not change it. */
function createProject(directory: string): string {
  const modules = join(directory, 'app', 'node_modules');
  const installed = dirname(dirname(installPackage().program));
  cpSync(installed, join(modules, 'bellwether'), { recursive: true, verbatimSymlinks: true });
  symlinkSync(inCheckout('node_modules/fastify'), join(modules, 'fastify'));
  cpSync(inCheckout('chaos/replica-app.mjs'), join(directory, 'app', 'app.mjs'));
  return dirname(modules);
}

/** One run, from the first start to the verdict. */
class Proof {
  readonly #logs: string;
  readonly #random: RandomSource;
  readonly #problems: string[] = [];
  #isKilling = false;
  /** Background errors up to this time have been judged. */
  #judgedMs = 0;

  constructor(logs: string, seed: number) {
    this.#logs = logs;
    this.#random = new RandomSource(seed, 'replicas');
  }

  /** @returns the problems that it has found */
  async run(project: string, { steps, replicasMax }: Options): Promise<readonly string[]> {
    const places = { project, logs: this.#logs, onProblem: this.#onProblem };
    const deployment = await Deployment.create(
      places,
      replicasMax,
      this.#random.fork('pods'),
      this.#trace,
    );
    try {
      await deployment.scale(FIRST_REPLICAS);
      await this.#runSteps(deployment, planSteps(steps, replicasMax, this.#random.fork('steps')));
      if (this.#problems.length === 0) await this.#restartAll(deployment);
    } catch (error) {
      this.#onProblem((error as Error).message);
    }
    await deployment.killAll();
    deployment.destroy();
    const events = readEvents(this.#logs);
    this.#say(`${deployment.started} pods, ${describeEvents(events)}`);
    return [...this.#problems, ...ticksClaimedTwice(events), ...tokensThatWentBack(events)];
  }

  async #runSteps(deployment: Deployment, steps: readonly Step[]): Promise<void> {
    const traffic = new Traffic({
      pods: () => deployment.pods,
      random: this.#random.fork('traffic'),
      onFailed: this.#onFailed,
      onProblem: this.#onProblem,
    });
    try {
      for (const [at, step] of steps.entries()) {
        await sleep(this.#random.below(PAUSE_MS_MAX));
        const title = `step ${at + 1}, ${deployment.pods.length} replicas: ${describeStep(step)}`;
        this.#trace(title);
        this.#say(`${title}: ${await this.#runStep(step, deployment, traffic)}`);
        if (this.#problems.length > 0) return;
      }
      for (const pod of deployment.pods) await traffic.audit(pod);
    } finally {
      await traffic.stop();
      const { answered, failed, acknowledgedWrites } = traffic;
      this.#say(`${answered} requests answered, ${failed} failed, ${acknowledgedWrites} writes`);
    }
  }

  async #runStep(step: Step, deployment: Deployment, traffic: Traffic): Promise<string> {
    const beganMs = nowMs();
    const { failed } = traffic;
    this.#judgeErrors();
    this.#isKilling = step.kind === 'kill';
    traffic.slowestMs = { write: 0, lock: 0 };
    if (step.kind === 'kill') await deployment.killOne(step.address);
    else if (step.kind === 'scale') await deployment.scale(step.replicas);
    else await (step.kind === 'rotate' ? deployment.rotateSecret() : deployment.roll());
    await traffic.drain();
    await traffic.audit(this.#random.pick(deployment.pods));
    this.#judgeErrors();
    this.#isKilling = false;
    const seconds = ((nowMs() - beganMs) / 1_000).toFixed(1);
    const { write, lock } = traffic.slowestMs;
    const slowest = `slowest write ${write.toFixed(0)} ms, lock ${lock.toFixed(0)} ms`;
    return `${seconds} s, ${slowest}, ${traffic.failed - failed} failed`;
  }

  /** The state is lost with the last replica, but the tokens must still go on from where they were. */
  async #restartAll(deployment: Deployment): Promise<void> {
    this.#say('kill -9 of all replicas, and a new start');
    await deployment.killAll();
    const killedMs = nowMs();
    await deployment.scale(FIRST_REPLICAS);
    await sleep(LAST_CLUSTER_MS);
    const held = readEvents(this.#logs).filter(({ kind }) => kind === 'token');
    const isAfter = held.map(({ atMs }) => atMs > killedMs);
    if (new Set(isAfter).size < 2) this.#onProblem('no tokens to compare across the restart');
  }

  #judgeErrors(): void {
    for (const event of readEvents(this.#logs)) {
      if (event.kind !== 'error' || event.atMs <= this.#judgedMs) continue;
      this.#judgedMs = event.atMs;
      this.#onFailed(`background error in ${event.pod}: ${event.text}`);
    }
  }

  readonly #onFailed = (text: string): void => {
    if (this.#isKilling) this.#trace(`allowed after a kill: ${text}`);
    else this.#onProblem(text);
  };

  readonly #onProblem = (text: string): void => {
    this.#problems.push(text);
    this.#trace(`PROBLEM: ${text}`);
  };

  /** With the time, for comparison with the pods' logs. */
  readonly #trace = (text: string): void =>
    appendFileSync(join(this.#logs, 'proof.log'), `${new Date().toISOString()} ${text}\n`);

  #say(text: string): void {
    this.#trace(text);
    console.log(text);
  }
}

function readArguments(): Options | undefined {
  try {
    const text = { type: 'string' } as const;
    const { values } = parseArgs({ options: { steps: text, seed: text, replicas: text } });
    const replicasMax = Number(values.replicas ?? REPLICAS_MAX);
    const isInRange = replicasMax >= FIRST_REPLICAS && replicasMax <= REPLICAS_MAX;
    if (!Number.isInteger(replicasMax) || !isInRange) return undefined;
    const { steps = '50', seed = String(randomInt(2 ** 31)) } = values;
    const areValid = /^[1-9]\d*$/.test(steps) && /^\d+$/.test(seed);
    return areValid ? { steps: Number(steps), seed: Number(seed), replicasMax } : undefined;
  } catch {
    return undefined;
  }
}

async function main(): Promise<number> {
  const options = readArguments();
  if (options === undefined) {
    console.log(USAGE);
    return process.argv.includes('--help') ? EXIT.fine : EXIT.usage;
  }
  const reason = whyNoNetworks();
  if (reason !== undefined) {
    console.log(`the proof is skipped: ${reason}`);
    return EXIT.impossible;
  }
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-replicas-'));
  const logs = join(directory, 'logs');
  mkdirSync(logs);
  console.log(`seed ${options.seed}, ${options.steps} steps, logs in ${logs}`);
  const problems = await new Proof(logs, options.seed).run(createProject(directory), options);
  for (const problem of problems.slice(0, PROBLEMS_SHOWN)) console.log(problem);
  console.log(problems.length === 0 ? 'nothing found' : `${problems.length} PROBLEMS`);
  return problems.length === 0 ? EXIT.fine : EXIT.found;
}

// The network's 'exit' handler ends the pods.
process.on('SIGINT', () => process.exit(EXIT.interrupted));
process.on('SIGTERM', () => process.exit(EXIT.interrupted));
process.exit(await main());
