import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { findFreePortBlock } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';

/** A free loopback port whose next port is free too. */
export function freePort(): Promise<number> {
  return findFreePortBlock(2);
}

/**
 * Starts a server that is gone after the test.
 *
 * @param isReady what it prints when it serves
 * @returns what was found of that, and a function that ends it with SIGTERM
 */
export async function serve(
  command: string,
  args: readonly string[],
  cwd: string,
  isReady: RegExp,
  env: Readonly<Record<string, string>> = {},
): Promise<RegExpExecArray & { readonly stop: () => Promise<void> }> {
  const server = spawn(command, args, { cwd, env: { ...process.env, ...env } });
  const stop = async (): Promise<void> => {
    if (server.exitCode !== null || server.signalCode !== null) return;
    server.kill('SIGTERM');
    await once(server, 'close');
  };
  onTestFinished(stop);
  let said = '';
  return await new Promise((resolve, reject) => {
    const hear = (text: Buffer): void => {
      said += String(text);
      const ready = isReady.exec(said);
      if (ready !== null) resolve(Object.assign(ready, { stop }));
    };
    server.stdout.on('data', hear);
    server.stderr.on('data', hear);
    server.once('exit', () => reject(new Error(`the server has ended: ${said}`)));
  });
}
