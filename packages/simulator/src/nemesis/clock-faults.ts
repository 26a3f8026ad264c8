import type { Fault } from './cluster.ts';

/** Makes a clock run fast or slow. Only timing may depend on it. */
const clockRate: Fault = {
  name: 'clockRate',
  weight: 1,
  strike: ({ world, random, nodes, clockRates = { min: 0.7, max: 1.4 } }) => {
    const { clock, id } = random.pick(nodes);
    clock.rate = random.range(clockRates.min, clockRates.max);
    world.note(`${id} clock runs at ${clock.rate.toFixed(2)}`);
    return true;
  },
};

/** Sets a wall clock forwards or backwards. */
const wallClock: Fault = {
  name: 'wallClock',
  weight: 1,
  strike: ({ world, random, nodes }) => {
    const { clock, id } = random.pick(nodes);
    clock.wallOffsetMs = Math.floor(random.range(-20_000, 20_000));
    world.note(`${id} wall clock is off by ${clock.wallOffsetMs} ms`);
    return true;
  },
};

export const CLOCK_FAULTS: readonly Fault[] = [clockRate, wallClock];
