import { createHash } from 'node:crypto';
import type { ServiceInstance } from './service-instance.ts';

/** A strategy for choosing a service instance. */
export interface PickStrategy {
  /** Picks an instance from a non-empty list. `load` returns an instance's calls in flight. */
  pick(instances: readonly ServiceInstance[], load: (id: string) => number): ServiceInstance;
}

/** Picks the instances in turn. */
export function roundRobin(): PickStrategy {
  let next = 0;
  return {
    pick: (instances) => {
      const chosen = instances[next % instances.length]!;
      next = (next + 1) % Number.MAX_SAFE_INTEGER;
      return chosen;
    },
  };
}

/** Picks two instances at random and uses the one with fewer calls in flight. */
export function randomOfTwo(random: () => number = Math.random): PickStrategy {
  return {
    pick: (instances, load) => {
      const first = Math.floor(random() * instances.length);
      const others = instances.length - 1;
      if (others === 0) return instances[first]!;
      const second = (first + 1 + Math.floor(random() * others)) % instances.length;
      const [a, b] = [instances[first]!, instances[second]!];
      return load(b.id) < load(a.id) ? b : a;
    },
  };
}

/**
 * Always picks the same instance for a key. When an instance disappears, only its keys move
 * (rendezvous hashing).
 */
export function sticky(key: string): PickStrategy {
  return {
    pick: (instances) => {
      let [best] = instances;
      let bestWeight = '';
      for (const instance of instances) {
        const weight = createHash('sha1').update(`${key}\u0000${instance.id}`).digest('hex');
        if (weight <= bestWeight) continue;
        best = instance;
        bestWeight = weight;
      }
      return best!;
    },
  };
}
