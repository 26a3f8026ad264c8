import type { Scenario } from '../../src/scenario.ts';
import { exponentialFrom } from './random.ts';

/**
 * A brute-force, event-by-event simulation of individual nodes. It shares only the scenario with
 * the chain.
 */
interface Node {
  readonly isElectable: boolean;
  zone: number;
  role: 'voter' | 'learner';
  condition: 'up' | 'failed' | 'maintenance';
}

export interface Played {
  /** The fraction of time, for each batch. */
  readonly noQuorum: readonly number[];
  readonly leaderLossesPerMs: Readonly<Record<'node' | 'zone' | 'maintenance', number>>;
  readonly quorumLossesPerMs: number;
}

interface Event {
  readonly rate: number;
  readonly happen: () => 'node' | 'zone' | 'maintenance' | 'common' | 'repair';
}

export class ClusterSimulation {
  readonly #scenario: Scenario;
  readonly #random: () => number;
  readonly #nodes: Node[] = [];
  readonly #zoneDown: boolean[];
  #leader: Node | undefined;
  /** True during a common-mode failure. */
  #isStopped = false;

  constructor(scenario: Scenario, random: () => number) {
    this.#scenario = scenario;
    this.#random = random;
    const { members, zones } = scenario;
    this.#zoneDown = new Array<boolean>(zones.count).fill(false);
    for (let i = 0; i < members.voters; i++) {
      const isElectable = i < members.electable;
      // Voters are spread round-robin over the zones.
      const zone = i % zones.count;
      this.#nodes.push({ isElectable, zone, role: 'voter', condition: 'up' });
    }
    for (let i = 0; i < members.spares; i++) {
      this.#nodes.push({ isElectable: true, zone: -1, role: 'learner', condition: 'up' });
    }
    this.#elect();
  }

  play(batches: number, batchMs: number): Played {
    const noQuorum = new Array<number>(batches).fill(0);
    const losses = { node: 0, zone: 0, maintenance: 0 };
    let quorumLosses = 0;
    const endMs = batches * batchMs;
    for (let nowMs = 0; nowMs < endMs;) {
      const events = this.#events();
      const total = events.reduce((sum, { rate }) => sum + rate, 0);
      const untilMs = Math.min(endMs, nowMs + exponentialFrom(this.#random, 1 / total));
      const had = this.#hasQuorum();
      if (!had) addSpan(noQuorum, batchMs, nowMs, untilMs);
      nowMs = untilMs;
      let pick = this.#random() * total;
      const cause = (events.find(({ rate }) => (pick -= rate) <= 0) ?? events[0]!).happen();
      const has = this.#hasQuorum();
      if (had && !has) quorumLosses += 1;
      if (had && has && cause !== 'repair' && cause !== 'common' && !this.#takesPart(this.#leader!))
        losses[cause] += 1;
      if (has && (this.#leader === undefined || !this.#takesPart(this.#leader))) this.#elect();
      if (!has) this.#leader = undefined;
    }
    return {
      noQuorum: noQuorum.map((downMs) => downMs / batchMs),
      leaderLossesPerMs: {
        node: losses.node / endMs,
        zone: losses.zone / endMs,
        maintenance: losses.maintenance / endMs,
      },
      quorumLossesPerMs: quorumLosses / endMs,
    };
  }

  #takesPart(node: Node): boolean {
    return node.role === 'voter' && node.condition === 'up' && this.#zoneDown[node.zone] !== true;
  }

  #hasQuorum(): boolean {
    if (this.#isStopped) return false;
    const taking = this.#nodes.filter((node) => this.#takesPart(node));
    const isMajority = taking.length * 2 > this.#scenario.members.voters;
    return isMajority && taking.some(({ isElectable }) => isElectable);
  }

  #elect(): void {
    const able = this.#nodes.filter((node) => this.#takesPart(node) && node.isElectable);
    this.#leader = able[Math.floor(this.#random() * able.length)];
  }

  #events(): readonly Event[] {
    const { failures, zones, maintenance, members } = this.#scenario;
    const { commonShare = 0 } = failures;
    const events: Event[] = this.#commonEvents(commonShare);
    if (this.#isStopped) return events;
    const failed = this.#nodes.filter(({ condition }) => condition === 'failed');
    for (const node of this.#nodes) {
      if (node.condition !== 'up') continue;
      const happen = (): 'node' => ((node.condition = 'failed'), 'node');
      events.push({ rate: (1 - commonShare) / failures.mtbfMs, happen });
    }
    for (let crew = 0; crew < Math.min(failures.crews, failed.length); crew++) {
      const happen = (): 'repair' => {
        failed[Math.floor(this.#random() * failed.length)]!.condition = 'up';
        return 'repair';
      };
      events.push({ rate: 1 / failures.mttrMs, happen });
    }
    if (zones.mtbfMs < Infinity) {
      for (const [zone, isDown] of this.#zoneDown.entries()) {
        const happen = (): 'repair' | 'zone' => (
          (this.#zoneDown[zone] = !isDown),
          isDown ? 'repair' : 'zone'
        );
        events.push({ rate: 1 / (isDown ? zones.mttrMs : zones.mtbfMs), happen });
      }
    }
    if (maintenance.everyMs < Infinity) events.push(...this.#maintenanceEvents());
    if (members.spares > 0 && this.#hasQuorum()) events.push(...this.#replacementEvents(failed));
    return events;
  }

  /** All nodes stop together and recover together, which also repairs other failures. */
  #commonEvents(commonShare: number): Event[] {
    const { mtbfMs, mttrMs } = this.#scenario.failures;
    const stop = (): 'common' => ((this.#isStopped = true), 'common');
    const start = (): 'repair' => {
      this.#isStopped = false;
      this.#zoneDown.fill(false);
      for (const node of this.#nodes) node.condition = 'up';
      return 'repair';
    };
    if (this.#isStopped) return [{ rate: 1 / mttrMs, happen: start }];
    return commonShare === 0 ? [] : [{ rate: commonShare / mtbfMs, happen: stop }];
  }

  #maintenanceEvents(): readonly Event[] {
    const { maintenance } = this.#scenario;
    const busy = this.#nodes.find(({ condition }) => condition === 'maintenance');
    if (busy !== undefined) {
      const happen = (): 'repair' => ((busy.condition = 'up'), 'repair');
      return [{ rate: 1 / maintenance.lastsMs, happen }];
    }
    const voters = this.#nodes.filter(({ role }) => role === 'voter');
    if (voters.some(({ condition }) => condition !== 'up') || this.#zoneDown.includes(true))
      return [];
    return voters.map((node) => ({
      rate: 1 / maintenance.everyMs,
      happen: () => ((node.condition = 'maintenance'), 'maintenance'),
    }));
  }

  /** In each zone, one failed voter at a time is replaced by a learner. */
  #replacementEvents(failed: readonly Node[]): readonly Event[] {
    const spare = this.#nodes.find(
      ({ role, condition }) => role === 'learner' && condition === 'up',
    );
    if (spare === undefined) return [];
    return this.#zoneDown.flatMap((isDown, zone) => {
      const dead = failed.find((node) => node.role === 'voter' && node.zone === zone);
      if (isDown || dead === undefined) return [];
      const happen = (): 'repair' => {
        [spare.zone, dead.zone] = [dead.zone, -1];
        [spare.role, dead.role] = ['voter', 'learner'];
        return 'repair';
      };
      return [{ rate: 1 / this.#scenario.members.replaceMs, happen }];
    });
  }
}

function addSpan(batches: number[], batchMs: number, fromMs: number, untilMs: number): void {
  for (let at = fromMs; at < untilMs;) {
    const batch = Math.floor(at / batchMs);
    const end = Math.min(untilMs, (batch + 1) * batchMs);
    batches[batch]! += end - at;
    at = end > at ? end : untilMs;
  }
}
