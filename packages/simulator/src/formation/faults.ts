import type { Deployment } from './deployment.ts';
import type { Pod } from './pod.ts';
import { type Firewall, SILENT_LINK_MS } from './site.ts';

const HOUR_MS = 3_600_000;
/** Shorter than the time for which a bootstrap waits for an address that does not answer. */
const FAULT_MS_MAX = 7_000;

/** Something that can happen to a replica at any moment. */
export interface ReplicaFault {
  readonly name: string;
  /** True if the replica loses its memory. */
  readonly isFatal?: boolean;
  readonly isPartition?: boolean;
  /** Returns the function that ends the fault. */
  begin(deployment: Deployment, victim: Pod): () => void;
}

function firewall(name: string, rejects: Firewall['rejects']): ReplicaFault {
  return {
    name,
    isPartition: true,
    begin({ site, random, pods }, victim) {
      const others = random.shuffled(pods.filter((pod) => pod !== victim));
      const bridges = random.chance(0.2) ? others.slice(1) : [];
      site.setFirewall({ inside: [victim], bridges, rejects });
      // A holder that is busy or frozen cannot react to anything.
      const resume = random.chance(0.3)
        ? victim.replica.pause(random.pick(['loop', 'process']))
        : undefined;
      return () => {
        site.setFirewall(undefined);
        resume?.();
      };
    },
  };
}

const freeze: ReplicaFault = {
  name: 'freeze',
  begin({ world }, { replica }) {
    world.after(SILENT_LINK_MS, () => {
      const { node, cluster, thread } = replica;
      if (!thread.isPaused || node === undefined) return;
      for (const transport of cluster!.network.transports) transport.breakConnection(node.id);
    });
    return replica.pause('process');
  },
};

const crash: ReplicaFault = {
  name: 'crash',
  isFatal: true,
  begin(_deployment, { replica }) {
    replica.exit();
    return () => undefined;
  },
};

/** The process lives on, until its liveness probe has failed. */
const diskError: ReplicaFault = {
  name: 'disk-error',
  isFatal: true,
  begin(_deployment, { replica }) {
    if (replica.node === undefined) return () => undefined;
    replica.failDisk();
    return () => replica.exit();
  },
};

const clockJump: ReplicaFault = {
  name: 'clock-jump',
  begin({ random }, { replica: { clock } }) {
    const jumpMs = random.pick([-8 * HOUR_MS, -20_000, 20_000, 8 * HOUR_MS]);
    clock.wallOffsetMs += jumpMs;
    return () => (clock.wallOffsetMs -= jumpMs);
  },
};

const FAULTS: readonly ReplicaFault[] = [
  firewall('drop', []),
  firewall('reject', ['inside', 'outside']),
  firewall('reject-input', ['outside']),
  firewall('reject-output', ['inside']),
  { name: 'blocked-loop', begin: (_deployment, { replica }) => replica.pause('loop') },
  freeze,
  crash,
  crash,
  diskError,
];

export function drawFault({ random, settings }: Deployment): ReplicaFault {
  return settings.hasWrongClocks && random.chance(0.4) ? clockJump : random.pick(FAULTS);
}

/** A fault after which the process continues. */
export const drawSilence = ({ random }: Deployment): ReplicaFault =>
  random.pick(FAULTS.filter(({ isFatal }) => isFatal !== true));

const isolation: ReplicaFault = {
  name: 'drop',
  begin({ site }, victim) {
    site.setFirewall({ inside: [victim], bridges: [], rejects: [] });
    return () => site.setFirewall(undefined);
  },
};

/** Silence that the victim cannot work around. If it were cut off, it might win the witness. */
export const drawOutage = ({ random, isArmed }: Deployment): ReplicaFault =>
  isArmed ? freeze : random.pick([isolation, freeze]);

/** The leader in half of the cases, because it matters most. */
export function pickVictim({ pods, leader, random }: Deployment): Pod {
  return leader !== undefined && random.chance(0.5) ? leader : random.pick(pods);
}

function strike(deployment: Deployment, fault: ReplicaFault, victim: Pod): void {
  const { world, random } = deployment;
  victim.replica.note(`fault: ${fault.name}`);
  deployment.hasFault = true;
  const end = fault.begin(deployment, victim);
  const durationMs = fault === crash ? 0 : random.range(200, random.pick([2_000, FAULT_MS_MAX]));
  // In a step that is beyond what a cluster must tolerate anyway, a crash may come on top.
  if (deployment.mayLoseWrites && random.chance(0.25)) {
    world.after(random.range(0, durationMs), () => {
      if (deployment.pods.length > 0) pickVictim(deployment).replica.exit();
    });
  }
  world.after(durationMs, () => {
    world.note(`the fault ends: ${fault.name}`);
    deployment.hasFault = false;
    end();
  });
}

/** Strikes a settled cluster. If that tolerates it, no other replica may notice. */
export function strikeAlone(deployment: Deployment, fault: ReplicaFault): void {
  const victim = pickVictim(deployment);
  const { pods, site, settings } = deployment;
  const affected = fault === clockJump ? site.podsOn(victim.address.host) : [victim];
  if (deployment.tolerates([victim])) {
    deployment.spared = pods.filter((it) => !affected.includes(it)).map((it) => it.replica);
  } else deployment.mayLoseMajority = fault.isFatal === true && !settings.isDurable;
  // Either of two voters may be the one that continues.
  if (fault.isPartition === true && deployment.isArmed) deployment.spared = [];
  if (fault === crash && deployment.spared.length > 0) deployment.workload.expectTakeover?.();
  strike(deployment, fault, victim);
}

/** Strikes at some moment of the step that begins now. */
export function strikeSoon(deployment: Deployment, fault: ReplicaFault): void {
  const { world, random, settings } = deployment;
  deployment.hasFault = true;
  // On a list of hosts, every disk is used again.
  deployment.mayLoseMajority = !settings.isDurable || settings.layout !== 'hosts';
  deployment.mayLoseWrites = true;
  world.after(random.range(0, random.pick([500, 3_000, 6_000])), () => {
    deployment.hasFault = false;
    if (deployment.pods.length > 0) strike(deployment, fault, pickVictim(deployment));
  });
}
