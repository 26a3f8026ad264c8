/** `joinCluster`, which replicates an application, and the library: all of `@bellwether/cluster`. */
export * from '@bellwether/cluster';
export * from './app/index.ts';
