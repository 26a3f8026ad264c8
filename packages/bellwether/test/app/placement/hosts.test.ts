import { readFileSync } from 'node:fs';
import {
  askMode,
  BIND_ANY,
  BUILT_COMMAND,
  commandOnMachine,
  DOCKER_BRIDGE,
  MACHINE_SETUPS,
  type MachineSetup,
  ManagedProcess,
  NameServer,
  type Command,
  Network,
  titled,
  whyNoNetworks,
} from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { JoinOptions } from '../../../src/app/options.ts';
import { scratchDirectory } from '../../support/scratch.ts';
import { countOnEach, PROGRAM, SECRET, startProgram } from './program.ts';

/** The machines app1 and app2. In each text, OWN is the machine's address, and NAME its name. */
interface Setup extends MachineSetup {
  /** The addresses of `shop` in DNS, where a number stands for that machine's. */
  readonly shop?: readonly (string | number)[];
  readonly options?: JoinOptions;
}

const FLOATING = 'ip address add 10.9.9.9/32 dev lo';
const BY_NAME = { discovery: 'shop' };

async function createMachines(setup: Setup) {
  const network = Network.create(2);
  onTestFinished(() => network.destroy());
  const dns = await NameServer.start(network.addressOf('clients'), 53);
  onTestFinished(() => dns.close());
  const addressOf = (it: string | number) => (typeof it === 'string' ? it : network.addressOf(it));
  for (const at of network.hosts) {
    dns.addresses.set(`app${at}.test`, [addressOf(at)]);
    dns.reverse.set(addressOf(at), `app${at}.test`);
  }
  if (setup.shop) dns.addresses.set('shop.test', setup.shop.map(addressOf));
  const fill = (text: string, at: number): string =>
    text.replaceAll('OWN', addressOf(at)).replaceAll('NAME', `app${at}`);
  const commandOn = (at: number, command: Command, files: Record<string, string>): Command =>
    commandOnMachine({ ...setup, network, host: at, directory: scratchDirectory(files) }, command);
  return { addressOf, fill, commandOn, dns };
}

async function startOn(machines: readonly number[], setup: Setup) {
  const { fill, commandOn } = await createMachines(setup);
  const programs = machines.map((at) =>
    startProgram(commandOn(at, [process.execPath, 'main.mjs'], { 'main.mjs': PROGRAM })),
  );
  const options = JSON.stringify({ discovery: 'app1,app2', secret: SECRET, ...setup.options });
  const joined = Promise.all(
    machines.map((at, i) => programs[i]!.ask('join', JSON.parse(fill(options, at)) as JoinOptions)),
  );
  // A replica that waits is killed at the end of its test.
  joined.catch(() => undefined);
  return { programs, joined };
}

type Machines = Awaited<ReturnType<typeof createMachines>>;

const POLL = { timeout: 40_000 };

function startOnMachine(
  machines: Machines,
  at: number,
  args: string[],
  files: Record<string, string>,
) {
  const command = machines.commandOn(at, [process.execPath, ...args], files);
  const environment = { BELLWETHER_DNS: undefined, BELLWETHER_SECRET: SECRET };
  const program = new ManagedProcess(command, { name: `app${at}`, environment });
  program.start();
  onTestFinished(() => program.kill());
  return program;
}

function startServer(machines: Machines, at: number, settings: object): ManagedProcess {
  const files = { 'node.yaml': JSON.stringify({ dataDir: 'data', ...settings }) };
  return startOnMachine(machines, at, [BUILT_COMMAND, 'serve', 'node.yaml'], files);
}

async function expectCluster({ addressOf }: Machines): Promise<void> {
  const modes = async () =>
    new Set(await Promise.all([1, 2].map((at) => askMode(`${addressOf(at)}:2181`))));
  await expect.poll(modes, POLL).toEqual(new Set(['leader', 'follower']));
}

/** The IPv4 addresses on which anything listens in the network namespace of this process. */
function listeningBeside({ pid }: ManagedProcess): string[] {
  const table = readFileSync(`/proc/${pid}/net/tcp`, 'utf8');
  const sockets = [...table.matchAll(/: (\w{8}):(\w{4}) 0{8}:0000 0A/g)];
  return sockets
    .map(
      ([, host, port]) =>
        `${Buffer.from(host!, 'hex').toReversed().join('.')}:${parseInt(port!, 16)}`,
    )
    .sort();
}

const loggedBy = ({ output }: ManagedProcess): string[] =>
  [...new Set(output.match(/(?<=listening on )[\d.:]+/g))].sort();

const title = titled('replicas on separate machines', whyNoNetworks());

describe.skipIf(whyNoNetworks())(title, { timeout: 60_000 }, () => {
  it('restart from their disks while DNS is down', async () => {
    const { commandOn, dns } = await createMachines({});
    const directories = [scratchDirectory(), scratchDirectory()];
    const start = async (at: number) => {
      const program = startProgram(
        commandOn(at, [process.execPath, 'main.mjs'], { 'main.mjs': PROGRAM }),
      );
      await program.ask('join', {
        discovery: 'app1,app2',
        secret: SECRET,
        dataDir: directories[at - 1]!,
      });
      return program;
    };
    const first = await Promise.all([1, 2].map(start));
    expect(await countOnEach(first)).toEqual([1, 2]);
    dns.state = 'fails';
    await Promise.all(first.map((program) => program.kill()));
    expect(await countOnEach(await Promise.all([1, 2].map(start)))).toEqual([3, 4]);
  });

  it.for<[string, Setup]>([
    ['every bind succeeds', { prepare: BIND_ANY, shop: [1, 2], options: BY_NAME }],
    ...Object.entries(MACHINE_SETUPS).map(([name, setup]): [string, Setup] => [
      `their names resolve as with ${name}`,
      setup,
    ]),
    ['`host` resolves to loopback', { hosts: '127.0.1.1 NAME', options: { host: 'NAME' } }],
    ['a hosts entry hides the shared name', { hosts: 'OWN shop', shop: [1, 2], options: BY_NAME }],
    [
      'DNS also lists addresses that all have',
      {
        prepare: `${DOCKER_BRIDGE}; ${FLOATING}`,
        shop: ['10.9.9.9', '172.17.0.1', 1, 2],
        options: { ...BY_NAME, expectedReplicas: 2 },
      },
    ],
  ])('form one cluster if %s', async ([, setup]) => {
    const { programs, joined } = await startOn([1, 2], setup);
    await joined;
    expect(await countOnEach(programs)).toEqual([1, 2]);
  });

  it.for<[string, Setup]>([
    ['127.0.1.1, according to /etc/hosts', { hosts: '127.0.1.1 shop' }],
    ['in DNS, but /etc/hosts or the host name makes it', { hosts: 'OWN shop', shop: [2] }],
    ["172.17.0.1, which looks like a bridge's", { prepare: DOCKER_BRIDGE, shop: ['172.17.0.1'] }],
    [
      "10.9.9.9, which looks like a bridge's or a floating",
      { prepare: FLOATING, shop: ['10.9.9.9'] },
    ],
    ['not a load balancer or a ClusterIP', { prepare: BIND_ANY, shop: [2] }],
    ['shop has only link-local addresses', { hosts: 'fe80::7 shop' }],
    [
      'app1 resolves to 127.0.1.1',
      { hosts: '127.0.1.1 NAME', options: { discovery: 'app1,app9' } },
    ],
    ['listens on 127.0.0.1, but reaches', { options: { discovery: 'localhost,app2' } }],
    [
      'listens on 172.17.0.1, but reaches',
      { hosts: '172.17.0.1 NAME', prepare: DOCKER_BRIDGE, options: {} },
    ],
  ])('report: %s', async ([cause, setup]) => {
    const { programs } = await startOn([1], { options: BY_NAME, ...setup });
    await expect.poll(() => programs[0]!.ask('warnings'), { timeout: 40_000 }).toContain(cause);
  });

  it('form one cluster as servers, if a hosts entry hides every name', async () => {
    const setup = { hosts: '127.0.1.1 NAME.test NAME shop', shop: [1, 2], prepare: BIND_ANY };
    const machines = await createMachines(setup);
    for (const nodeId of [1, 2]) {
      startServer(machines, nodeId, { nodeId, discovery: { name: 'shop', initialMembers: 2 } });
    }
    await expectCluster(machines);
  });

  it('do not doubt the address of a first replica', async () => {
    const { programs, joined } = await startOn([1], {
      prepare: DOCKER_BRIDGE,
      shop: [1],
      options: BY_NAME,
    });
    await joined;
    expect(await programs[0]!.ask('warnings')).not.toMatch(/finds only|listens on/);
  });

  it('choose their own IPv6 address if every bind succeeds', async () => {
    const prepare = `${BIND_ANY}; ip address add fd00::2/64 dev eth0 nodad`;
    const { programs } = await startOn([1], {
      prepare,
      options: { discovery: 'fd00::1,fd00:0::2' },
    });
    const sockets = (): string => readFileSync(`/proc/${programs[0]!.pid}/net/tcp6`, 'utf8');
    // [fd00::2]:7400, in little-endian words.
    await expect.poll(sockets, { timeout: 40_000 }).toMatch(/: 000000FD0{16}02000000:1CE8/);
  });

  it.for([
    ['127.0.0.1', 'is a loopback address, but discovery lists'],
    ['app2', 'is not an address of this machine'],
    ['fd00::1', 'is not an address of this machine'],
  ])('refuse the `host` %s', async ([host, message]) => {
    const { joined } = await startOn([1], { prepare: BIND_ANY, options: { host } });
    await expect(joined).rejects.toThrow(message);
  });
});

describe.skipIf(whyNoNetworks())(
  titled('nodes with `peers`', whyNoNetworks()),
  { timeout: 60_000 },
  () => {
    const peers = [1, 2].map((id) => ({ id, host: `app${id}`, port: 2888 }));

    it.for(Object.entries(MACHINE_SETUPS))('form a cluster on %s', async ([, setup]) => {
      const machines = await createMachines(setup);
      for (const nodeId of [1, 2]) startServer(machines, nodeId, { nodeId, peers });
      await expectCluster(machines);
    });

    it('open and log every port that has the name of their machine', async () => {
      const machines = await createMachines(MACHINE_SETUPS.Debian);
      const [first] = [1, 2].map((nodeId) => {
        const on = (port: number) => ({ address: `app${nodeId}`, port });
        const ports = { client: on(2181), admin: on(8080), health: on(8090), metrics: on(7000) };
        return startServer(machines, nodeId, { nodeId, peers, ...ports });
      });
      await expectCluster(machines);
      const expected = ['127.0.1.1', machines.addressOf(1)].flatMap((host) =>
        [2181, 2888, 7000, 8080, 8090].map((port) => `${host}:${port}`),
      );
      await expect.poll(() => loggedBy(first!), POLL).toEqual(expected);
      expect(listeningBeside(first!)).toEqual(expected);
      expect((await fetch(`http://${machines.addressOf(1)}:8090/live`)).status).toBe(200);
      await first!.stop();
    });

    it('form a cluster if the name of a peer appears later', async () => {
      const machines = await createMachines(MACHINE_SETUPS.Debian);
      machines.dns.addresses.delete('app2.test');
      const first = startServer(machines, 1, { nodeId: 1, peers });
      await expect.poll(() => first.output, POLL).toContain('event=listening');
      expect(loggedBy(first)).toEqual(['127.0.1.1:2888']);
      machines.dns.addresses.set('app2.test', [machines.addressOf(2)]);
      startServer(machines, 2, { nodeId: 2, peers });
      await expectCluster(machines);
    });

    it('stay on loopback if all their names resolve to it', async () => {
      const machines = await createMachines({ hosts: '127.0.1.1 NAME\n127.0.1.2 app2' });
      const [first] = [1, 2].map((nodeId) =>
        startServer(machines, 1, {
          nodeId,
          peers,
          client: { address: `app${nodeId}`, port: 2181 },
        }),
      );
      await expect.poll(() => first!.output, POLL).toContain('serving=true');
      const expected = ['127.0.1.1:2181', '127.0.1.1:2888', '127.0.1.2:2181', '127.0.1.2:2888'];
      await expect.poll(() => listeningBeside(first!), POLL).toEqual(expected);
    });

    it('form a cluster with the library', async () => {
      const machines = await createMachines(MACHINE_SETUPS.Debian);
      const library = new URL('../../../dist/index.js', import.meta.url).href;
      const programs = [1, 2].map((id) => {
        const main = `
        import { Cluster, valueRestore, valueSnapshot } from ${JSON.stringify(library)};
        const stateMachine = { apply: () => 'applied', snapshot: () => valueSnapshot(0),
          restore: () => valueRestore(() => {}) };
        const options = ${JSON.stringify({ id, peers, dataDir: 'data', secret: SECRET })};
        const cluster = await Cluster.start({ ...options, stateMachine, onEvent: console.log });
        console.log(await cluster.propose(Buffer.of(1), { timeoutMs: 40_000 }));`;
        return startOnMachine(machines, id, ['main.mjs'], { 'main.mjs': main });
      });
      await expect.poll(() => programs[0]!.output, POLL).toContain('applied');
      expect(loggedBy(programs[0]!)).toEqual(['127.0.1.1:2888', `${machines.addressOf(1)}:2888`]);
    });
  },
);
