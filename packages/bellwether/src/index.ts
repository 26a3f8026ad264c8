/** The library, which makes a Node.js program a cluster: the same as `@bellwether/cluster`. */
export * from '@bellwether/cluster';
