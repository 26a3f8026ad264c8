/**
 * Test support for recipes, in real processes and in the simulator: clients that exercise every
 * recipe, and a judge that checks their behaviour. Not part of the public API.
 */
export { LocalJudge, type Judge } from './judge.ts';
export { findLeftovers, judgeTheEnd } from './leftovers.ts';
export { Player, type PlayerOptions } from './player.ts';
