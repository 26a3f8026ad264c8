import { expect } from 'vitest';
import { type Place, whileAlone } from './alone.ts';
import { type Client, Unavailable } from './application.ts';
import { type Failover, FAILOVERS } from './failovers.ts';
import { checkDatabases } from './integrity.ts';
import { Ledger } from './ledger.ts';
import { HOSTS, nameOf, othersThan } from './machines.ts';
import { Replicas } from './replicas.ts';
import { type Kind, Workload } from './workload.ts';

/** Has the existing data. It is not the first of any list. */
const ORIGIN = 2;
const EXISTING = { writes: 20, uploads: 8 };
const WRITES_BEFORE_FAILOVER = 30;
/** In an endurance run, this replica is never restarted. */
const LASTING = 1;
/** Each round of it first adds this many bursts of uploads, and then deletes the oldest data. */
const BURSTS = 20;
const KEPT = { writes: 2_000, uploads: 100 };

/** One application's way from a single machine to three, through failovers, and back. */
export class Trial {
  readonly #place: Place;
  readonly #client: Client;
  readonly #ledger: Ledger;
  readonly #replicas: Replicas;
  readonly #pausesMs: number[] = [];
  #workload: Workload | undefined;

  private constructor(place: Place, client: Client) {
    this.#place = place;
    this.#client = client;
    this.#ledger = new Ledger(client);
    this.#replicas = new Replicas(place.machines, place.application, place.installation);
  }

  /** Runs the application on one machine without Bellwether, until its folders have data. */
  static async prepare(place: Place): Promise<Trial> {
    const { machines, application, installation } = place;
    await machines.run(ORIGIN, ['mkdir', '-p', ...application.folders]);
    if (installation.preparation) await machines.run(ORIGIN, installation.preparation);
    return whileAlone(place, ORIGIN, async (address) => {
      const trial = new Trial(place, await application.setUp(address));
      const ledger = trial.#ledger;
      while (ledger.writes < EXISTING.writes) await ledger.write(address);
      while (ledger.uploads < EXISTING.uploads) await ledger.upload(address);
      expect(await ledger.findLost(address)).toEqual([]);
      return trial;
    });
  }

  async adopt(): Promise<void> {
    const replicas = this.#replicas;
    await replicas.startAll();
    const active = await replicas.activeAmong(HOSTS);
    const addresses = new Map(HOSTS.map((host) => [host, replicas.addressOf(host)]));
    this.#workload = new Workload(this.#ledger, addresses);
    await this.#untilServed(HOSTS);
    await this.#expectNoLoss(active);
  }

  /** @param after the kind of request whose acknowledgement the fault follows at once */
  async failOver(failover: Failover, after: Kind): Promise<void> {
    const [replicas, workload] = [this.#replicas, this.#workload!];
    const old = await replicas.activeAmong(HOSTS);
    workload.setPace('busy');
    const writes = this.#ledger.writes + WRITES_BEFORE_FAILOVER;
    await replicas.until('enough writes', () => this.#ledger.writes >= writes);
    await this.#client.beforeFailover?.(replicas.addressOf(old));
    // Uploads are under way at every fault.
    workload.setPace('busy');
    await workload.next(after);

    const faultMs = Date.now();
    const heal = await failover.cause(replicas, old);
    const successor = await replicas.activeAmong(othersThan(old));
    await this.#untilServed(othersThan(old));
    workload.setPace('calm');
    const pauseMs = workload.longestPauseMs(faultMs);
    this.#pausesMs.push(pauseMs);
    this.#place.machines.note(`from ${nameOf(old)} to ${nameOf(successor)} in ${pauseMs} ms`);
    await this.#expectNoLoss(successor);

    await heal?.();
    await replicas.startAll();
    await this.#untilServed(HOSTS);
    if (failover.isPlanned && this.#place.application.readyPath !== undefined) {
      const failed = workload.outcomes.filter((it) => it.error && it.endedMs >= faultMs);
      expect(failed).toEqual([]);
    }
  }

  /** Repeats all failovers, and returns the resources of one replica that have not levelled off. */
  async endure(minutes: number): Promise<readonly string[]> {
    const judge = this.#replicas.watch(LASTING);
    const endMs = Date.now() + minutes * 60_000;
    for (let round = 0; Date.now() < endMs; round += 1) {
      const failover = FAILOVERS[round % FAILOVERS.length]!;
      this.#place.machines.note(`round ${round}: ${failover.name}`);
      await this.#moveTo(LASTING);
      await this.#turnDataOver();
      if (!failover.isSurvived) await this.#moveTo(othersThan(LASTING)[round % 2]!);
      await this.failOver(failover, round % 2 === 0 ? 'write' : 'upload');
    }
    return judge();
  }

  /** Stops Bellwether, and runs the application alone on the last active replica's folders. */
  async leave(): Promise<void> {
    const { machines, application } = this.#place;
    await this.#workload!.stop();
    expect(this.#workload!.errors).toEqual([]);
    const active = await this.#replicas.activeAmong(HOSTS);
    expect(await this.#replicas.stopAll()).toEqual(HOSTS.map(() => 0));
    const folders = application.folders.map((folder) => machines.pathOn(active, folder));
    const results = await checkDatabases(folders);
    expect(Object.keys(results)).toEqual(expect.arrayContaining([...application.databases]));
    expect(Object.entries(results).filter(([, result]) => result !== 'ok')).toEqual([]);
    const lost = await whileAlone(this.#place, active, (address) => this.#ledger.findLost(address));
    expect(lost).toEqual([]);
  }

  get summary(): string {
    const { application, installation } = this.#place;
    const { writes, uploads } = this.#ledger;
    const seconds = this.#pausesMs.toSorted((a, b) => a - b).map((ms) => ms / 1000);
    const middle = (seconds.length - 1) / 2;
    const median = (seconds[Math.floor(middle)]! + seconds[Math.ceil(middle)]!) / 2;
    return (
      `${application.name} ${installation.version}: ${writes} writes and ${uploads} uploads kept ` +
      `through ${seconds.length} failovers; median pause ${median.toFixed(1)} s, ` +
      `longest ${seconds.at(-1)?.toFixed(1)} s`
    );
  }

  /** Ends the clients, and returns a line for each of their requests. */
  close(): readonly string[] {
    this.#workload?.setPace('stopped');
    this.#client.close?.();
    const outcomes = this.#workload?.outcomes ?? [];
    return outcomes.map((it) => JSON.stringify({ ...it, error: it.error?.message }));
  }

  async #moveTo(host: number): Promise<void> {
    if ((await this.#replicas.activeAmong(HOSTS)) !== host) await this.#replicas.switchOver(host);
  }

  async #turnDataOver(): Promise<void> {
    for (let burst = 0; burst < BURSTS; burst += 1) {
      const uploads = this.#ledger.uploads + HOSTS.length;
      this.#workload!.setPace('busy');
      await this.#replicas.until('enough uploads', () => this.#ledger.uploads >= uploads);
    }
    this.#workload!.setPace('calm');
    await this.#ledger.prune(this.#replicas.addressOf(LASTING), KEPT).catch((error: unknown) => {
      if (!(error instanceof Unavailable)) throw error;
    });
  }

  /** Waits until a new write has been acknowledged through each of these replicas. */
  #untilServed(hosts: readonly number[]): Promise<void> {
    const [workload, sinceMs] = [this.#workload!, Date.now()];
    return this.#replicas.until(`writes through ${hosts.map(nameOf).join(', ')}`, () => {
      expect(workload.errors).toEqual([]);
      const served = workload.since(sinceMs).filter((it) => it.kind === 'write' && !it.error);
      return hosts.every((host) => served.some(({ via }) => via === host));
    });
  }

  /** A busy machine can outlast the short lease, so a check that is interrupted is repeated. */
  #expectNoLoss(via: number): Promise<void> {
    return this.#replicas.until('a check of all data', async () => {
      try {
        expect(await this.#ledger.findLost(this.#replicas.addressOf(via))).toEqual([]);
        return true;
      } catch (error) {
        if (!(error instanceof Unavailable)) throw error;
        this.#place.machines.note(`a check was interrupted: ${error.message}`);
        return false;
      }
    });
  }
}
