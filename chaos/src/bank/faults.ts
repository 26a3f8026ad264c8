import { setTimeout as sleep } from 'node:timers/promises';
import type { Network } from '@bellwether/testbed';
import type { FaultName } from '../nemesis/fault-names.ts';
import { bridge, cable, deaf, isolate, link, lossy, mute } from '../nemesis/network-faults.ts';
import { oneWay, partition, type NetworkScene } from '../nemesis/network-faults.ts';
import type { Strike } from '../nemesis/schedule.ts';
import type { BankReplica } from './replica.ts';

interface Scene extends NetworkScene {
  readonly node: BankReplica;
  readonly replicas: readonly BankReplica[];
}

type Begin = (scene: Scene) => Promise<() => unknown>;

/** Half of the kills are power cuts. */
const isPowerCut = ({ fault, amount }: Strike): boolean => fault.startsWith('kill') && amount < 0.5;

async function crash(victims: readonly BankReplica[], strike: Strike): Promise<() => void> {
  await Promise.all(victims.map((victim) => victim.kill()));
  if (isPowerCut(strike)) for (const victim of victims) victim.losePower();
  return () => victims.forEach((victim) => victim.start());
}

const BEGIN = {
  isolate,
  mute,
  deaf,
  link,
  oneWay,
  partition,
  bridge,
  lossy,
  cable,
  kill: ({ node, strike }) => crash([node], strike),
  killAll: ({ replicas, strike }) => crash(replicas, strike),
  stop: async ({ node }) => {
    await node.stop();
    return () => node.start();
  },
  pause: ({ node }) => {
    node.signal('SIGSTOP');
    return Promise.resolve(() => node.signal('SIGCONT'));
  },
  diskFull: ({ node }) => Promise.resolve(node.fillDisk()),
  diskWiped: async ({ node }) => {
    await node.kill();
    node.wipe();
    return () => node.start();
  },
} satisfies Partial<Record<FaultName, Begin>>;

export const BANK_FAULTS = Object.keys(BEGIN) as (keyof typeof BEGIN)[];

/** Injects one round's faults. A replica has at most one at a time, and one disk is wiped at most. */
export async function inject(
  schedule: readonly Strike[],
  replicas: readonly BankReplica[],
  network: Network,
  onStrike: (fault: string, node: BankReplica) => void,
): Promise<void> {
  const struck = new Set<BankReplica>();
  let hasWiped = false;
  const run = async (strike: Strike): Promise<void> => {
    await sleep(strike.atMs);
    const node = await targetOf(strike, replicas);
    const victims = strike.fault === 'killAll' ? replicas : [node];
    if (victims.some((victim) => struck.has(victim))) return;
    if (strike.fault === 'diskWiped' && hasWiped) return;
    hasWiped ||= strike.fault === 'diskWiped';
    for (const victim of victims) struck.add(victim);
    onStrike(isPowerCut(strike) ? strike.fault.replace('kill', 'powerCut') : strike.fault, node);
    const begin: Begin = BEGIN[strike.fault as keyof typeof BEGIN];
    const heal = await begin({ cluster: { network }, strike, node, replicas });
    await sleep(strike.durationMs);
    await heal();
    for (const victim of victims) struck.delete(victim);
  };
  await Promise.all(schedule.map(run));
}

async function targetOf(
  { target, order }: Strike,
  replicas: readonly BankReplica[],
): Promise<BankReplica> {
  const answers = (): Promise<unknown>[] =>
    replicas.filter(({ isOpen }) => isOpen).map((replica) => replica.call('leaderId'));
  const id = target === 'leader' ? await Promise.race([...answers(), sleep(200)]) : target;
  return replicas.find((replica) => replica.id === id) ?? replicas[order[0]! - 1]!;
}
