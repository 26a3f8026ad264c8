import { spawnSync } from 'node:child_process';
import { connect } from 'node:net';
import { askFourLetterWord } from '@bellwether/testbed';
import type { Ensemble, System } from '../ensemble.ts';
import { UsageError } from '../options.ts';
import { say } from '../program.ts';
import { findBellwether, findZooKeeper, inCheckout, type Missing } from '../systems.ts';
import type { PeerPlan, ServerPlan } from '../zoo-config.ts';
import { EtcdRegister, etcdRoleOf, etcdTermsAt, transferEtcd } from './etcd.ts';
import type { OpenRegister } from './register.ts';
import { failoversAt, newestFailover, type Timeline } from './timeline.ts';
import { ZookeeperRegister } from './zookeeper-register.ts';

/** A system under test, with a way to write to it. */
export interface FailoverSystem extends System {
  readonly openRegister: OpenRegister;
  /** Supports fault injection. */
  readonly runsOnNodeJs: boolean;
  /** Speaks ZooKeeper's protocol, so it can be filled with znodes. */
  readonly hasTree: boolean;
  /** Requests a leadership transfer; undefined if the system has none. */
  readonly transfer: ((ensemble: Ensemble, leader: number) => Promise<void>) | undefined;
  /** Terms that had a leader, as far as the server at host:port reports them. */
  readonly termsAt: (host: string) => Promise<readonly number[]>;
  /** Only systems that record their failovers have it. */
  readonly newestFailover?: (host: string) => Promise<Timeline | undefined>;
}

export const SYSTEMS = ['bellwether', 'zookeeper', 'etcd'] as const;
export type FailoverSystemName = (typeof SYSTEMS)[number];

const openZnode: OpenRegister = (host, name) => new ZookeeperRegister(host, name);

export const FINDERS: Readonly<Record<FailoverSystemName, () => FailoverSystem | Missing>> = {
  bellwether: () => {
    const system = findBellwether();
    return {
      ...system,
      openRegister: openZnode,
      hasTree: true,
      runsOnNodeJs: true,
      transfer: transferBellwether,
      termsAt: async (host) => (await failoversAt(host)).map(({ newTerm }) => newTerm),
      newestFailover,
    };
  },
  zookeeper: () => {
    const system = findZooKeeper();
    if ('missing' in system) {
      return { missing: `${system.missing} (Debian: apt-get install zookeeper libzookeeper-java)` };
    }
    return {
      ...system,
      openRegister: openZnode,
      hasTree: true,
      runsOnNodeJs: false,
      transfer: undefined,
      termsAt: zooKeeperTermsAt,
    };
  },
  etcd: findEtcd,
};

/** The named systems that are installed, and Bellwether from the checkout `against`. */
export function findFailoverSystems(
  names: readonly FailoverSystemName[],
  against: string | undefined,
): FailoverSystem[] {
  const systems: FailoverSystem[] = [];
  for (const name of names) {
    const found = FINDERS[name]();
    if (!('missing' in found)) systems.push(found);
    else say(`${name} is skipped: ${found.missing}`);
  }
  if (against !== undefined) {
    systems.push(inCheckout(FINDERS.bellwether() as FailoverSystem, against));
  }
  if (systems.length === 0) throw new UsageError('there is nothing to measure');
  return systems;
}

/** A leader's epoch is the upper half of its zxid. */
async function zooKeeperTermsAt(host: string): Promise<readonly number[]> {
  const answer = (await askFourLetterWord(host, 'srvr')) ?? '';
  const zxid = /^Zxid: (0x\w+)/m.exec(answer)?.[1];
  return zxid !== undefined && /^Mode: leader/m.test(answer) ? [Number(BigInt(zxid) >> 32n)] : [];
}

/**
 * Sends the request of `bellwether transfer` over a raw socket. Starting a process would take CPU
 * time from the servers during the measurement, and the first fetch() blocks this process's writer
 * for as long as a failover takes.
 */
async function transferBellwether(ensemble: Ensemble, leader: number): Promise<void> {
  const { hostname, port } = new URL(`http://${ensemble.adminHosts[leader]}`);
  const socket = connect({ host: hostname, port: Number(port) });
  const headers = `host: ${hostname}\r\nx-bellwether-change: yes\r\nconnection: close`;
  socket.write(`POST /commands/transfer HTTP/1.1\r\n${headers}\r\n\r\n`);
  let answer = '';
  for await (const chunk of socket.setEncoding('utf8')) answer += String(chunk);
  if (!answer.startsWith('HTTP/1.1 200 ')) {
    throw new Error(`the leader did not hand over: ${answer}`);
  }
}

export function findEtcd(): FailoverSystem | Missing {
  const asked = spawnSync('etcd', ['--version'], { encoding: 'utf8' });
  if (asked.status !== 0) {
    return { missing: 'etcd is not in the PATH (Debian: apt-get install etcd-server)' };
  }
  return {
    name: 'etcd',
    version: /Version: (\S+)/.exec(asked.stdout)?.[1] ?? 'of unknown version',
    command: (configFile) => ['etcd', '--config-file', configFile],
    config: etcdConfig,
    roleOf: etcdRoleOf,
    termsAt: etcdTermsAt,
    openRegister: (host, name) => new EtcdRegister(host, name),
    hasTree: false,
    runsOnNodeJs: false,
    transfer: (ensemble, leader) => transferEtcd(ensemble.hosts, leader),
  };
}

/** etcd reads YAML, of which JSON is a subset. */
function etcdConfig(plan: ServerPlan): string {
  const own = plan.peers.find((peer) => peer.id === plan.id)!;
  const peerUrl = ({ address, peerPort }: PeerPlan): string => `http://${address}:${peerPort}`;
  const clientUrl = `http://${plan.address}:${plan.clientPort}`;
  return JSON.stringify({
    name: `n${plan.id}`,
    'data-dir': `${plan.dataDirectory}/data`,
    'listen-peer-urls': peerUrl(own),
    'initial-advertise-peer-urls': peerUrl(own),
    'listen-client-urls': clientUrl,
    'advertise-client-urls': clientUrl,
    'initial-cluster': plan.peers.map((p) => `n${p.id}=${peerUrl(p)}`).join(','),
    'initial-cluster-state': 'new',
    // On by default, except with a configuration file.
    'enable-grpc-gateway': true,
  });
}
