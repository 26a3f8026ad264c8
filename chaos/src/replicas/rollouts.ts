import { setTimeout as sleep } from 'node:timers/promises';
import type { RandomSource } from '@bellwether/simulator';
import { type Deployment, newSecret } from './deployment.ts';
import { nowMs } from './events.ts';
import type { Release } from './releases.ts';
import { Pm2Service, type Service } from './service.ts';
import { usesPm2 } from './settings.ts';
import { FIREWALLS } from './site.ts';
import type { Step } from './step.ts';
import { until, untilProbationEnds, untilReady, untilSettled } from './waits.ts';

/* The ordinary work of an orchestrator, in which no request may fail. */

/** Kubernetes' default `maxSurge`, which it rounds up. */
const SURGE_SHARE = 0.25;

const hasPods = ({ settings }: Deployment): boolean => settings.layout === 'pods';
const canRestart = ({ services, settings }: Deployment): boolean =>
  services.length > 1 || settings.hasDisks;

async function restart(deployment: Deployment, service: Service): Promise<void> {
  const { services, settings } = deployment;
  // Writes wait while too few copies are left.
  const needsMajority =
    settings.hasDisks && !(deployment.isWitnessed && settings.declaredSize === 2);
  const copiesMin = needsMajority ? Math.floor(settings.declaredSize / 2) + 1 : 1;
  if (services.length <= copiesMin) deployment.excuses.disturbance = true;
  await deployment.end([service], 'stop');
  await untilReady(deployment, [deployment.addSuccessor(service)]);
}

/** Replaces the replicas of these services, in the way of their platform. */
export async function roll(
  deployment: Deployment,
  services = deployment.replaceable,
): Promise<void> {
  const old = [...services];
  const ending: Promise<void>[] = [];
  const replaceInTurn = async (): Promise<void> => {
    for (let service = old.shift(); service !== undefined; service = old.shift()) {
      if (service instanceof Pm2Service) {
        deployment.trace(`reload ${service.name}`);
        await service.reload(deployment.secretEnvironment);
      } else if (hasPods(deployment)) {
        await untilReady(deployment, [deployment.add()]);
        // As in Kubernetes, the next new pod does not wait for an old one to exit.
        ending.push(deployment.end([service], 'stop'));
      } else await restart(deployment, service);
    }
  };
  const length = hasPods(deployment) ? Math.ceil(old.length * SURGE_SHARE) : 1;
  await Promise.all(Array.from({ length }, replaceInTurn));
  await Promise.all(ending);
}

const deploy: Step = {
  name: 'deploy',
  allowedFaults: 'all',
  isPossible: (it) => it.settings.layout !== 'hosts' || canRestart(it),
  run: (deployment) => roll(deployment),
};

/** Each service stops before its successor starts, as in a StatefulSet. */
const rollingRestart: Step = {
  name: 'rolling-restart',
  allowedFaults: 'all',
  isPossible: (it) => !usesPm2(it.settings) && canRestart(it),
  async run(deployment, random) {
    for (const service of random.shuffled(deployment.replaceable).slice(0, 3)) {
      await restart(deployment, service);
    }
  },
};

const rotateSecret: Step = {
  name: 'rotate-secret',
  isLong: true,
  isPossible: (it) => it.settings.security === 'secret' && deploy.isPossible(it),
  async run(deployment) {
    const next = newSecret();
    for (const secrets of [[...deployment.secrets, next], [next]]) {
      deployment.secrets = secrets;
      await roll(deployment);
    }
  },
};

function drawSize({ settings, size, lasting }: Deployment, random: RandomSource): number {
  const { hasDisks, declaredSize, replicasMax } = settings;
  // Going below a declared size takes a change of the settings.
  const sizeMin = hasDisks || lasting ? declaredSize : 1;
  const sizes = [1, 2, 3, 3, 4, 5, replicasMax, replicasMax, sizeMin];
  return random.pick(sizes.filter((it) => it >= sizeMin && it <= replicasMax && it !== size));
}

const scale: Step = {
  name: 'scale',
  allowedFaults: 'passing',
  isPossible: ({ settings: { layout, hasDisks, declaredSize, replicasMax } }) =>
    layout === 'local' || (layout === 'pods' && (!hasDisks || declaredSize < replicasMax)),
  async run(deployment, random) {
    const { services, replaceable, lasting } = deployment;
    const size = drawSize(deployment, random);
    if (services[0] instanceof Pm2Service) await services[0].scale(size);
    else {
      while (deployment.size < size) deployment.add();
      await deployment.end(random.shuffled(replaceable).slice(lasting ? size - 1 : size), 'stop');
    }
    return `to ${size}`;
  },
};

/** The replicas of a new release join and throw, twice, and are then deleted. */
const badRelease: Step = {
  name: 'bad-release',
  isPossible: ({ settings, size, redundantSize }) =>
    settings.layout !== 'hosts' || size >= redundantSize,
  async run(deployment, random) {
    const count = hasPods(deployment) ? random.pick([1, 1, 2, 3]) : 1;
    if (count > 1) await untilProbationEnds(deployment);
    deployment.excuses.heldBack = true;
    const environment = { THROW_AFTER_MS: String(random.between(100, 1_500)) };
    const service = random.pick(deployment.replaceable);
    const isInPlace = deployment.settings.layout === 'hosts';
    if (isInPlace) await deployment.end([service], 'stop');
    const sinceMs = nowMs();
    const place = hasPods(deployment) ? {} : { host: service.host, volume: service.volume };
    const added = Array.from({ length: count }, () => deployment.add({ ...place, environment }));
    await until(deployment, () => {
      const joins = deployment.events.find('joined', sinceMs).length;
      const exits = deployment.events.find('exit', sinceMs).length;
      return Math.min(joins, exits) < 2 * count && `the bad release has joined ${joins} times`;
    });
    await deployment.end(added, 'kill');
    if (isInPlace) deployment.addSuccessor(service);
  },
};

/** A replica is terminated while it is still starting or being promoted. */
const abortedStart: Step = {
  name: 'aborted-start',
  allowedFaults: 'all',
  isPossible: hasPods,
  async run(deployment, random) {
    const service = deployment.add();
    await sleep(random.below(4_000));
    await deployment.end([service], 'stop');
  },
};

/** A network policy rejects the connections of a new pod until it has learned of it. */
const rejectedStart: Step = {
  name: 'rejected-start',
  isPossible: (it) => hasPods(it) && it.size < it.settings.replicasMax,
  async run(deployment, random) {
    const host = deployment.site.freeHosts[0]!;
    const heal = await deployment.site.setFirewall([host], FIREWALLS.reject);
    deployment.add({ host });
    await sleep(random.between(5_000, 8_000));
    await heal();
  },
};

export const ROLLOUTS: readonly Step[] = [
  deploy,
  rollingRestart,
  rotateSecret,
  scale,
  badRelease,
  abortedStart,
  rejectedStart,
];

/** Each release has a singleton of its own, so settling shows that both work while mixed. */
function changeRelease(name: string, release: Release, isReversible = false): Step {
  return {
    name,
    isPossible: (it) => deploy.isPossible(it),
    async run(deployment) {
      deployment.releases.switchTo(release);
      // A database uses a new version once all members have it, which ends the way back.
      const kept = isReversible && deployment.settings.hasDisks ? 1 : 0;
      for (const service of deployment.services.slice(kept)) {
        await roll(deployment, [service]);
        await untilSettled(deployment);
      }
      const stale = deployment.replicas.filter((replica) => replica.release !== release)[kept];
      if (stale !== undefined) throw new Error(`${stale.name} runs the ${stale.release} release`);
    },
  };
}

const upgrade = changeRelease('upgrade', 'tested');
export const RELEASE_CHANGES: readonly Step[] = [
  changeRelease('upgrade', 'tested', true),
  changeRelease('rollback', 'earlier'),
  {
    ...upgrade,
    run(deployment, random) {
      // If the earlier release has no shop, its replicas never open the new database.
      if (deployment.settings.hasDisks) deployment.releases.addShop();
      return upgrade.run(deployment, random);
    },
  },
];
