/* Faults from a seed, with a short lease. They may move the program, but never double it. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Loss } from '@bellwether/testbed';
import { it } from 'vitest';
import { DIRECTIONS, lossesOf, MANNERS } from './cuts.ts';
import { describeSite, securityOf, SEED } from './fixture.ts';
import type { Layout, Site } from './site.ts';

const LEASE_MS = 1_500;
/** Each round has every fault once, in its own order. */
const ROUNDS = Number(process.env['CHAOS_ROUNDS'] ?? 1);
const FLAGS = [`--lease=${LEASE_MS}ms`, '--stop-timeout=2s', '--unhealthy-after=3s'];

/** A number in [0, 1) that depends only on the seed and the label. */
const draw = (label: string): number =>
  createHash('sha256').update(`${SEED} ${label}`).digest().readUInt32BE() / 2 ** 32;

/** One fault's choices and steps. */
class Strike {
  readonly site: Site;
  /** The host and the first process of the program when the fault began. */
  readonly active: number;
  readonly program: number;
  readonly #label: string;
  #draws = 0;
  #reachesWitness = false;

  constructor(site: Site, label: string) {
    this.site = site;
    this.active = site.active;
    this.program = site.instance.pid;
    this.#label = label;
  }

  pick<T>(choices: readonly T[]): T {
    const choice = choices[Math.floor(this.#next() * choices.length)]!;
    this.site.note(`  draws ${JSON.stringify(choice)}`);
    return choice;
  }

  /** Ends before, at or after the end of the lease, and so also while the successor starts. */
  readonly aboutOneLease = (): Promise<void> => sleep(LEASE_MS * (0.5 + this.#next()));

  /**
   * One of a pair that only receives nothing may still record in the witness that it continues
   * alone. Then the other must wait for it, so that cut lasts for a time instead.
   */
  readonly untilMoved = (): Promise<void> =>
    this.#reachesWitness ? sleep(3 * LEASE_MS) : this.site.untilMovedFrom(this.active);

  untilRestarted(): Promise<void> {
    return this.site.until('a new start', () => this.site.instance.pid !== this.program);
  }

  /** From the other replicas and the witness, and perhaps from its clients and DNS too. */
  isolation(host: number): readonly Loss[] {
    const peers = this.site.network.hosts.filter((it) => it !== host);
    return this.cut(host, this.pick<readonly Loss['to'][]>([peers, peers, ['everywhere']]));
  }

  cut(host: number, peers: readonly Loss['to'][]): readonly Loss[] {
    const [manner, direction] = [this.pick(MANNERS), this.pick(DIRECTIONS)];
    this.#reachesWitness = this.site.witness !== undefined && direction === 'incoming';
    return lossesOf(host, peers, { manner, direction });
  }

  async whileFrozen(pid: number, last: () => Promise<unknown>): Promise<void> {
    this.site.signal(pid, 'SIGSTOP');
    await last();
    this.site.signal(pid, 'SIGCONT');
  }

  freezeSupervisor(last: () => Promise<unknown>, host = this.active): Promise<void> {
    return this.whileFrozen(this.site.supervisor(host).pid!, last);
  }

  killSupervisor(host = this.active): void {
    this.site.supervisor(host).signal('SIGKILL', 'main');
  }

  /** Kills or freezes the active supervisor until the program has moved. */
  loseSupervisor(): Promise<void> {
    if (this.pick(['killed', 'frozen']) === 'frozen') return this.freezeSupervisor(this.untilMoved);
    this.killSupervisor();
    return this.untilMoved();
  }

  #next(): number {
    return draw(`${this.#label} ${(this.#draws += 1)}`);
  }
}

type Fault = (strike: Strike, site: Site) => Promise<unknown>;

const FAULTS: Readonly<Record<string, Fault>> = {
  'the supervisor is killed'(strike) {
    strike.killSupervisor();
    return strike.untilMoved();
  },
  'the supervisor is killed, and started at once': async (strike) => strike.killSupervisor(),
  'the supervisor is frozen': (strike) => strike.freezeSupervisor(strike.untilMoved),
  'the supervisor is frozen for about a lease': (strike) =>
    strike.freezeSupervisor(strike.aboutOneLease),
  async 'the guard is killed, and then the supervisor is lost'(strike, site) {
    const guard = await site.guardOn(strike.active);
    site.signal(guard, 'SIGKILL');
    await site.guardOn(strike.active, guard);
    await strike.loseSupervisor();
  },
  async 'the guard is frozen, and the replica is cut off'(strike, site) {
    await strike.whileFrozen(await site.guardOn(strike.active), () =>
      site.whileCut(strike.isolation(strike.active), strike.untilMoved),
    );
  },
  'the program is killed'(strike, site) {
    site.signal(strike.program, 'SIGKILL');
    return strike.untilRestarted();
  },
  'the program is killed while the supervisor is frozen': (strike, site) =>
    strike.freezeSupervisor(() => {
      site.signal(strike.program, 'SIGKILL');
      return strike.untilMoved();
    }),
  'the program is frozen': (strike) =>
    strike.whileFrozen(strike.program, () => strike.untilRestarted()),
  'the program is frozen, and the supervisor is lost'(strike, site) {
    site.signal(strike.program, 'SIGSTOP');
    return strike.loseSupervisor();
  },
  async 'the supervisor is lost while it stops the program'(strike, site) {
    const { token } = site.instance;
    site.supervisor(strike.active).signal('SIGTERM', 'main');
    await site.until('the stop signal', () =>
      site.ledger.entries.some((it) => it.type === 'stop' && it.token === token),
    );
    await strike.loseSupervisor();
  },
  async 'the machine is lost'(strike, site) {
    await site.powerOff([strike.active]);
    await strike.untilMoved();
  },
  'the replica is cut off': (strike, site) =>
    site.whileCut(strike.isolation(strike.active), strike.untilMoved),
  async 'the replica is cut off three times for about a lease'(strike, site) {
    for (let times = 0; times < 3; times++) {
      await site.whileCut(strike.isolation(site.active), strike.aboutOneLease);
      await site.untilServed(site.hosts);
    }
  },
  'the replica is cut off, and its supervisor is frozen': (strike, site) =>
    site.whileCut(strike.isolation(strike.active), async () => {
      await strike.aboutOneLease();
      await strike.freezeSupervisor(strike.untilMoved);
    }),
  'one link is cut': (strike, site) =>
    site.whileCut(strike.cut(strike.active, [strike.pick(site.standbys)]), () =>
      sleep(2 * LEASE_MS),
    ),
  'all links are cut': (strike, site) =>
    site.whileCut(
      site.hosts.flatMap((host) => strike.isolation(host)),
      () => strike.aboutOneLease().then(strike.aboutOneLease),
    ),
  async 'all links are cut, and the guard or the supervisor of the frozen program is lost'(
    strike,
    site,
  ) {
    const losses = site.hosts.flatMap((host) =>
      lossesOf(host, ['everywhere'], { manner: 'dropped', direction: 'all' }),
    );
    const guard = await site.guardOn(strike.active);
    await site.whileCut(losses, async () => {
      await sleep(2 * LEASE_MS);
      if (strike.pick(['guard', 'supervisor']) === 'guard') site.signal(guard, 'SIGKILL');
      else strike.killSupervisor();
      await strike.aboutOneLease();
    });
  },
  'a standby is frozen, and the active supervisor is killed': (strike, site) =>
    strike.freezeSupervisor(() => {
      strike.killSupervisor();
      return strike.aboutOneLease();
    }, strike.pick(site.standbys)),
  async 'all machines restart, one of them cut off'(strike, site) {
    await site.powerOff(site.hosts);
    const lonely = strike.pick(site.hosts);
    await site.whileCut(strike.isolation(lonely), async () => {
      for (const host of site.hosts) site.supervisor(host).start();
      await strike.untilRestarted();
      await site.untilServed(site.others(lonely));
      await strike.aboutOneLease();
    });
  },
  async 'all supervisors are killed or stopped'(strike, site) {
    for (const host of site.hosts)
      site.supervisor(host).signal(strike.pick(['SIGKILL', 'SIGTERM'] as const), 'main');
  },
};

const WITNESS_FAULTS: Readonly<Record<string, Fault>> = {
  async 'the witness is frozen, and the link is cut'(strike, site) {
    site.witness!.process.signal('SIGSTOP');
    await site.whileCut(strike.cut(strike.active, site.standbys), async () => {
      await strike.aboutOneLease();
      // It now gets the requests of both.
      site.witness!.process.signal('SIGCONT');
      await sleep(2 * LEASE_MS);
    });
  },
};

export function describeFaults(layout: Layout): void {
  const faults = { ...FAULTS, ...(layout !== 'three replicas' && WITNESS_FAULTS) };
  const options = { layout, security: securityOf(layout), flags: FLAGS };
  describeSite(`one instance with CHAOS_SEED=${SEED}`, options, (site) => {
    for (let round = 1; round <= ROUNDS; round++) {
      const place = (name: string): number => draw(`${layout} ${round} ${name}`);
      for (const name of Object.keys(faults).sort((a, b) => place(a) - place(b))) {
        it(`round ${round}: ${name}`, async () => {
          await faults[name]!(new Strike(site(), `${layout} ${round} ${name}`), site());
        });
      }
    }
  });
}
