import { join } from 'node:path';
import { ROOT } from '../docs/blocks.ts';
import { ServerProcess } from '../interop/server-process.ts';

export const CHART = join(ROOT, 'deploy/helm/bellwether');

export interface Ended {
  readonly code: number | null;
  /** Standard output and error. */
  readonly output: string;
}

/** Runs a program to completion without blocking this process. */
export async function runTool(command: readonly [string, ...string[]], input = ''): Promise<Ended> {
  const child = new ServerProcess(command);
  child.writeLine(input);
  child.endInput();
  await child.waitForEnd();
  return { code: child.exitCode, output: child.output };
}

/** The output of a program that has to succeed. */
export async function outputOf(running: Promise<Ended>): Promise<string> {
  const { code, output } = await running;
  if (code !== 0) throw new Error(`exit code ${code}:\n${output}`);
  return output;
}
