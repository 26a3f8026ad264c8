import { startConsensusAhead } from '@bellwether/cluster/ahead';

/** Runs a command line that starts a node, and returns the exit code. */
export async function run(args: readonly string[]): Promise<number> {
  // First of all, so that the two processes of a node load their code at the same time.
  startConsensusAhead();
  const { runServe } = await import('./serve/serve-program.ts');
  return await runServe(args);
}
