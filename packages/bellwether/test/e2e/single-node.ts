import { BUILT_COMMAND, findFreePorts, ServerProcess } from '@bellwether/testbed';
import { onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';

/** A node without peers that can be started again and again; its processes end with the test. */
export async function singleNode() {
  const [port] = await findFreePorts(1);
  const directory = scratchDirectory({
    'node.yaml': `nodeId: 1\ndataDir: data\nclient: { address: 127.0.0.1, port: ${port} }\n`,
  });
  const start = (): ServerProcess => {
    const file = `${directory}/node.yaml`;
    const node = new ServerProcess([process.execPath, BUILT_COMMAND, 'serve', file]);
    onTestFinished(() => node.end('SIGKILL'));
    return node;
  };
  return { port, directory, start };
}
