import { writeFileSync } from 'node:fs';
import { BUILT_COMMAND, findFreePorts } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { ServerProcess } from '../interop/server-process.ts';

/** A node started as users start it. */
export interface OwnNode {
  readonly port: number;
  readonly process: ServerProcess;
}

/**
 * Starts a process for each data directory, ended with the test.
 *
 * @param clientPorts free ones when absent
 */
export async function startNodes(
  directories: readonly string[],
  clientPorts: readonly number[] = [],
): Promise<readonly OwnNode[]> {
  const count = directories.length;
  const free = await findFreePorts(count * 2);
  const ports = [...clientPorts, ...free.slice(clientPorts.length)];
  const members = directories.map((_, i) => {
    return `  - { id: ${i + 1}, host: 127.0.0.1, port: ${ports[count + i]} }`;
  });
  const nodes = directories.map((directory, i) => {
    const config = `${directory}.yaml`;
    const lines = [
      `nodeId: ${i + 1}`,
      `dataDir: ${directory}`,
      `client: { address: 127.0.0.1, port: ${ports[i]} }`,
      ...(count > 1 ? ['peers:', ...members] : []),
    ];
    writeFileSync(config, `${lines.join('\n')}\n`);
    const process = new ServerProcess([
      globalThis.process.execPath,
      BUILT_COMMAND,
      'serve',
      config,
    ]);
    onTestFinished(() => process.end('SIGKILL'));
    return { port: ports[i]!, process };
  });
  await Promise.all(nodes.map((node) => node.process.waitForOutput(/serving=true/)));
  return nodes;
}
