/** `joinCluster`, which replicates an application, and the library: all of `@bellwether/cluster`. */
export * from '#cluster';
export * from '#app';
export * from '#handler';
