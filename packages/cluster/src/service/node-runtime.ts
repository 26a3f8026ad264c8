import { ClusterError } from '../shared/errors.ts';

/**
 * Neither Bun nor Deno has TLS with a pre-shared key, and Deno's threads share no files. Both would
 * fail later, with errors that blame the secret or the disk.
 *
 * @throws ClusterError BAD_OPTIONS
 */
export function requireNodeJs(what: string): void {
  const { bun, deno } = process.versions;
  if (bun === undefined && deno === undefined) return;
  const runtime = bun === undefined ? `Deno ${deno}` : `Bun ${bun}`;
  throw new ClusterError(
    'BAD_OPTIONS',
    `${what} needs Node.js, but this is ${runtime}: run the program with node, or use ` +
      'joinCluster({ servers }) or the client with separate servers',
  );
}
