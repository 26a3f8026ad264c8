/*
 * What `bellwether` loads at run time. It has the exports of index.ts, which supplies the types.
 * It stays in the directory of cli.ts: programs find the command relative to the resolved package.
 */
export * from '@bellwether/cluster';
export * from './app/entry/index.ts';
