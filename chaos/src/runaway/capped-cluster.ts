import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import {
  BUILT_COMMAND,
  findFreePorts,
  layOutEnsemble,
  MemoryCap,
  poll,
  PORTS_PER_SERVER,
  removeDirectory,
  runToEnd,
  type ServerPlace,
  ServerSet,
  TestServer,
  wipeData,
} from '@bellwether/testbed';

const SAMPLE_MS = 20;
export const WAIT_MS = 120_000;

/** Three servers on loopback, each under its own memory cap. */
export class CappedCluster extends ServerSet {
  readonly #places: readonly ServerPlace[];
  #peakBytes = 0;

  private constructor(ports: readonly number[], capBytes: number, settings: readonly string[]) {
    const directory = mkdtempSync(join(tmpdir(), 'bellwether-runaway-'));
    const places = layOutEnsemble(() => directory, ports);
    const caps = places.map(() => new MemoryCap(capBytes));
    const servers = places.map((place, at) => {
      writeFileSync(place.configFile, [...configOf(place, places), ...settings].join('\n'));
      const command = [process.execPath, BUILT_COMMAND, 'serve', place.configFile] as const;
      return new TestServer(place.clientPort, caps[at]!.commandIn(command));
    });
    super(servers, () => {
      clearInterval(sampling);
      for (const cap of caps) cap.remove();
      removeDirectory(directory);
    });
    this.#places = places;
    const sampling = setInterval(() => {
      this.#peakBytes = Math.max(this.#peakBytes, ...caps.map((cap) => cap.anonymousBytes));
    }, SAMPLE_MS);
  }

  static async start(capBytes: number, settings: readonly string[]): Promise<CappedCluster> {
    const ports = await findFreePorts(3 * PORTS_PER_SERVER);
    return new CappedCluster(ports, capBytes, settings).bootstrap();
  }

  /** The most memory that any node has used since the last call. */
  takePeakBytes(): number {
    const bytes = this.#peakBytes;
    this.#peakBytes = 0;
    return bytes;
  }

  /** Restarts a follower with an empty disk, so that it needs the leader's snapshot. */
  async replaceDisk(): Promise<void> {
    const [follower] = (await this.followers()) as [TestServer];
    await follower.kill();
    wipeData(this.#places[this.servers.indexOf(follower)]!.dataDirectory);
    await this.startAll();
  }

  async waitForEqualTrees(): Promise<void> {
    await poll('the trees are equal', WAIT_MS, async () => {
      this.assertRunning();
      const [first, ...others] = await Promise.all(this.servers.map((it) => it.treeDigest()));
      return others.every((it) => it?.digest === first?.digest) ? first : undefined;
    });
  }

  async waitForHealth(pattern: RegExp): Promise<void> {
    const args = [BUILT_COMMAND, 'health', '--server', this.connectString];
    await poll(`health says ${pattern}`, WAIT_MS, async () => {
      this.assertRunning();
      return pattern.exec((await runToEnd([process.execPath, ...args])).output) ?? undefined;
    });
  }
}

const configOf = (own: ServerPlace, all: readonly ServerPlace[]): readonly string[] => [
  `dataDir=${own.dataDirectory}`,
  '4lw.commands.whitelist=*',
  'maxClientCnxns=0',
  ...all.map(
    (it) =>
      `server.${it.id}=127.0.0.1:${it.peerPort}:${it.electionPort};127.0.0.1:${it.clientPort}`,
  ),
];
