import { setTimeout as sleep } from 'node:timers/promises';
import { STRIKES_MAX } from '../limits.ts';
import type { ChaosCluster } from '../nodes/chaos-cluster.ts';
import type { ChaosNode } from '../nodes/chaos-node.ts';
import * as data from './data-faults.ts';
import * as operator from './operator-faults.ts';
import type { FaultName } from './fault-names.ts';
import * as inner from './inner-faults.ts';
import * as network from './network-faults.ts';
import * as processes from './process-faults.ts';
import type { Begin, Heal } from './scene.ts';
import type { Strike } from './schedule.ts';

const BEGIN: Readonly<Record<FaultName, Begin>> = {
  ...processes,
  ...network,
  ...inner,
  ...data,
  ...operator,
};

/** These destroy a node's data, so they are limited to a minority at a time. */
const HARMFUL: ReadonlySet<FaultName> = new Set(['diskWiped', 'bitFlip', 'members']);

/** These may end their victim's processes. */
const FATAL: ReadonlySet<FaultName> = new Set([
  ...HARMFUL,
  'kill',
  'killOne',
  'stop',
  'diskFails',
  'nameLost',
]);

/** Returns the faults that are unavailable here, each with the reason. */
export function missingFaults({
  clocks,
  network: net,
  deployment,
}: ChaosCluster): ReadonlyMap<FaultName, string> {
  const missing = new Map<FaultName, string>();
  if (clocks === undefined) missing.set('clock', 'libfaketime is not installed');
  if (net.slowing === undefined) missing.set('slowLink', 'the kernel has neither netem nor tbf');
  if (deployment.nameServer === undefined) {
    for (const fault of ['nameServer', 'nameLost'] as const)
      missing.set(fault, 'peers are addresses');
  }
  return missing;
}

/** Injects faults according to a schedule, and heals them. */
export class Nemesis {
  /** Number of injections of each fault. */
  readonly struck = new Map<FaultName, number>();
  /** Faults skipped because there was no target or too many others were active. */
  skipped = 0;
  /** Errors in the fault injection itself. */
  readonly problems: string[] = [];
  readonly #cluster: ChaosCluster;
  readonly #port: number;
  readonly #onStrike: (strike: Strike, node: ChaosNode) => void;
  readonly #active = new Set<Promise<void>>();
  readonly #wakeUp = new AbortController();

  /** @param port the client port of the group whose leader is targeted */
  constructor(
    cluster: ChaosCluster,
    port: number,
    onStrike: (strike: Strike, node: ChaosNode) => void,
  ) {
    this.#cluster = cluster;
    this.#port = port;
    this.#onStrike = onStrike;
  }

  /** Resolves when the fault phase is over and all faults have healed. */
  async run(schedule: readonly Strike[], roundMs: number): Promise<void> {
    const startedMs = performance.now();
    const leftMs = (untilMs: number): number => startedMs + untilMs - performance.now();
    for (const strike of schedule) {
      await sleep(Math.max(0, leftMs(strike.atMs)));
      if (this.#active.size >= STRIKES_MAX) this.skipped += 1;
      else this.#launch(strike);
    }
    await sleep(Math.max(0, leftMs(roundMs)));
    this.#wakeUp.abort();
    await Promise.all(this.#active);
  }

  /** Injects a fault, and heals it once `during` has settled. Undefined if it was skipped. */
  async inject<T>(
    strike: Strike,
    during: (node: ChaosNode, startedMs: number) => Promise<T>,
  ): Promise<T | undefined> {
    const node = await this.#victimOf(strike);
    if (node === undefined || (HARMFUL.has(strike.fault) && !this.#cluster.harmed.mayHarm(node))) {
      this.skipped += 1;
      return undefined;
    }
    this.struck.set(strike.fault, (this.struck.get(strike.fault) ?? 0) + 1);
    this.#onStrike(strike, node);
    const startedMs = performance.now();
    const isOver = (): boolean => this.#wakeUp.signal.aborted;
    const heal: Heal = await BEGIN[strike.fault]({ cluster: this.#cluster, strike, node, isOver });
    try {
      return await during(node, startedMs);
    } finally {
      await heal();
    }
  }

  #launch(strike: Strike): void {
    const { signal } = this.#wakeUp;
    const untilItEnds = (_node: ChaosNode, startedMs: number): Promise<void> => {
      const restMs = Math.max(0, startedMs + strike.durationMs - performance.now());
      return sleep(restMs, undefined, { signal }).catch(() => undefined);
    };
    const active = this.inject(strike, untilItEnds).catch((error: unknown) => {
      this.problems.push(`${strike.fault}: ${String(error)}`);
    });
    this.#active.add(active);
    void active.then(() => this.#active.delete(active));
  }

  /** Picks a running node: the intended target, or else the first other one. */
  async #victimOf({ fault, target, order }: Strike): Promise<ChaosNode | undefined> {
    const isEligible = ({ isActive, isLasting }: ChaosNode): boolean =>
      isActive && !(isLasting && FATAL.has(fault));
    const meant =
      target === 'leader' ? await this.#cluster.findLeader(this.#port) : this.#cluster.node(target);
    if (meant !== undefined && isEligible(meant)) return meant;
    return order.map((id) => this.#cluster.node(id)).find(isEligible);
  }
}
