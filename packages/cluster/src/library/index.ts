/** The parts of the library that the other packages build on. */
export { checkPath } from './backup/offline.ts';
export { holdMsOf } from './embedding/assembly.ts';
export type * from './database-facts.ts';
export * from './inspection.ts';
