/* Faults from a seed. After each, the program starts on a copy that the fault has put at risk. */
import { createHash } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Loss, titled } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { DIRECTIONS, lossesOf, MANNERS } from '../cuts.ts';
import { SEED } from '../fixture.ts';
import type { Layout, SiteOptions } from '../site.ts';
import { DataSite, whyNoDataSite } from './data-site.ts';

const LEASE_MS = 1_500;
/** Each round has every fault once, in its own order. */
const ROUNDS = Number(process.env['CHAOS_ROUNDS'] ?? 1);
/** The disks have no room for a history. */
const FLAGS = [`--lease=${LEASE_MS}ms`, '--stop-timeout=2s', '--history-gib=0'];

/** A number in [0, 1) that depends only on the seed and the label. */
const draw = (label: string): number =>
  createHash('sha256').update(`${SEED} ${label}`).digest().readUInt32BE() / 2 ** 32;

/** One fault's choices and steps. */
class Strike {
  /** The hosts' roles when the fault began. */
  readonly active: number;
  readonly standby: number;
  readonly #site: DataSite;
  readonly #label: string;
  #draws = 0;

  constructor(site: DataSite, label: string) {
    this.#site = site;
    this.#label = label;
    this.active = site.active;
    this.standby = this.pick(site.others(this.active));
  }

  pick<T>(choices: readonly T[]): T {
    const choice = choices[Math.floor(this.#next() * choices.length)]!;
    this.#site.note(`  draws ${JSON.stringify(choice)}`);
    return choice;
  }

  /** Ends before, at or after the end of the lease, and so also while the successor starts. */
  readonly aboutOneLease = (): Promise<void> => sleep(LEASE_MS * (0.5 + this.#next()));

  readonly untilMoved = (): Promise<void> => this.#site.untilMovedFrom(this.active);

  /** Waits for acknowledged writes that the standby has no part in. */
  readonly untilStandbyLags = (): Promise<void> =>
    this.#site.untilServed(this.#site.others(this.standby), 10);

  /**
   * From the other replicas and the witness, but not from its clients. One of a pair that can still
   * send may win the witness, so there the cut has both directions.
   */
  isolation(host: number): readonly Loss[] {
    const { hosts, replicas } = this.#site;
    const peers = hosts.network.hosts.filter((it) => it !== host);
    const direction = replicas.length === 2 ? 'all' : this.pick(DIRECTIONS);
    return lossesOf(host, peers, { manner: this.pick(MANNERS), direction });
  }

  async freezeHost(host: number, last: () => Promise<unknown>): Promise<void> {
    const resume = await this.#site.hosts.freeze(host, this.#site.supervisor(host).pid!);
    await last();
    resume();
  }

  /** Its program keeps writing until the guard kills it. */
  async freezeSupervisor(last: () => Promise<unknown>): Promise<void> {
    const supervisor = this.#site.supervisor(this.active);
    supervisor.signal('SIGSTOP', 'main');
    await last();
    supervisor.signal('SIGCONT', 'main');
  }

  #next(): number {
    return draw(`${this.#label} ${(this.#draws += 1)}`);
  }
}

/** Returns a host whose copy is at risk. The program goes there next, and so checks it. */
type Fault = (strike: Strike, site: DataSite) => Promise<number | undefined>;

const FAULTS: Readonly<Record<string, Fault>> = {
  async 'the active host is killed'({ active, untilMoved }, site) {
    await site.kill([active]);
    await untilMoved();
    return active;
  },
  async 'a standby is killed, and the active host when that returns'(strike, site) {
    await site.kill([strike.standby]);
    await strike.untilStandbyLags();
    site.supervisor(strike.standby).start();
    await strike.aboutOneLease();
    await site.kill([strike.active]);
    return strike.standby;
  },
  async 'the active supervisor is frozen'(strike) {
    await strike.freezeSupervisor(strike.untilMoved);
    return strike.active;
  },
  async 'the active supervisor is frozen for about a lease'(strike) {
    await strike.freezeSupervisor(strike.aboutOneLease);
    return strike.standby;
  },
  async 'the active host is frozen'(strike) {
    await strike.freezeHost(strike.active, strike.untilMoved);
    return strike.active;
  },
  async 'a standby is frozen'(strike) {
    await strike.freezeHost(strike.standby, strike.untilStandbyLags);
    return strike.standby;
  },
  async 'the active host is cut off'(strike, site) {
    await site.whileCut(strike.isolation(strike.active), strike.untilMoved);
    return strike.active;
  },
  async 'all links are cut'(strike, site) {
    const losses = site.replicas.flatMap((host) => strike.isolation(host));
    await site.whileCut(losses, strike.aboutOneLease);
    return strike.standby;
  },
  async 'the active host loses power'({ active, untilMoved }, site) {
    await site.cutPower([active]);
    await untilMoved();
    return active;
  },
  async 'a standby loses power'({ standby, untilStandbyLags }, site) {
    await site.cutPower([standby]);
    await untilStandbyLags();
    return standby;
  },
  async 'all hosts lose power'(_strike, site) {
    await site.cutPower(site.replicas);
    return undefined;
  },
  async 'all hosts lose power while a standby is cut off'(strike, site) {
    await site.whileCut(strike.isolation(strike.standby), async () => {
      await strike.untilStandbyLags();
      await site.cutPower(site.replicas);
    });
    return strike.standby;
  },
  async 'the program is switched over'({ standby }, site) {
    await site.switchOver(standby);
    return undefined;
  },
};

function summaryOf(site: DataSite, faults: number): string {
  const writes = site.clients.outcomes.filter((it) => it.method === 'POST' && it.status === 200);
  const { starts } = site.oracle;
  const torn = starts.filter(({ counts }) => new Set(Object.values(counts)).size > 1);
  return `${faults} faults, ${writes.length} acknowledged writes, ${starts.length} starts, of which ${torn.length} found half a write`;
}

/** After a failure the rest is skipped, since it would only repeat it. */
export function describeDataFaults(layout: Layout, security: SiteOptions['security']): void {
  const options = { layout, security, flags: FLAGS };
  const reason = whyNoDataSite(options);
  const title = `no acknowledged write is lost with CHAOS_SEED=${SEED}: ${layout}, with ${security}`;
  describe.skipIf(reason)(titled(title, reason), { timeout: 200_000 }, () => {
    let site: DataSite;
    let isSound = false;
    let faults = 0;

    beforeAll(async () => {
      site = new DataSite(options);
      await site.start();
      isSound = true;
    }, 400_000);

    afterAll(async () => {
      if (isSound) console.log(`${layout}: ${summaryOf(site, faults)}`);
      await site.destroy(!isSound || process.env['KEEP_LOGS'] === '1');
    });

    for (let round = 1; round <= ROUNDS; round++) {
      const labelOf = (name: string): string => `${layout} ${round} ${name}`;
      const place = (name: string): number => draw(labelOf(name));
      for (const name of Object.keys(FAULTS).sort((a, b) => place(a) - place(b))) {
        it(`round ${round}: ${name}`, async ({ skip }) => {
          skip(!isSound, 'an earlier test has failed');
          isSound = false;
          const { replica } = site.instance;
          site.note(`round ${round}: ${name}; the program runs on ${replica}`);
          const struck = await FAULTS[name]!(new Strike(site, labelOf(name)), site);
          await site.recover();
          if (struck !== undefined && site.active !== struck) {
            site.note(`  switches to host ${struck}`);
            await site.switchOver(struck);
            await site.recover();
          }
          expect(site.violations).toEqual([]);
          faults += 1;
          isSound = true;
        });
      }
    }
  });
}
