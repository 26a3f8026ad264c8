import type { Fault, Victim } from '../../src/index.ts';

/** Injects the fault once per run, when every node is serving. */
export function once(strike: (victim: Victim) => void): Fault {
  const struck = new WeakSet<Victim['world']>();
  return {
    name: 'once',
    weight: 1,
    strike: (victim) => {
      const isServing = victim.nodes.every(({ process }) => process?.driver.leadership.isServing);
      if (!isServing || struck.has(victim.world)) return false;
      struck.add(victim.world);
      strike(victim);
      return true;
    },
  };
}
