/** The typed ZooKeeper client that the package brings: the same as `@bellwether/client`. */
export * from '#client';
