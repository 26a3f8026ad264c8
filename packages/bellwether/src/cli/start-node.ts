import { startConsensusAhead } from '@bellwether/cluster/ahead';

/** Runs a command line that starts a node, and returns the exit code. */
export async function run(args: readonly string[]): Promise<number> {
  // This comes first, so that the node's two processes load their code in parallel.
  startConsensusAhead();
  const { runServe } = await import('./serve/serve-program.ts');
  return await runServe(args);
}
