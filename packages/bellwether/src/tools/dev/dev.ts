import { fileURLToPath } from 'node:url';
import { onReopenLogs } from '../../common/log/reopen.ts';
import { onStopSignals, ignoreClosedOutput } from '../../common/stop-signals.ts';
import type { NodeProgram } from './child-node.ts';
import { numberOfNodes, prepareDirectory } from './data-directory.ts';
import { DevCluster } from './dev-cluster.ts';
import { layOut, spareNode } from './dev-layout.ts';
import { awaitLeftovers } from './leftovers.ts';
import { checkPorts, withFreeHttpPorts } from './ports.ts';
import { type Screen, screenFor } from './screen.ts';

export interface DevOptions {
  /** Defaults to the size of the existing cluster, or three. */
  readonly nodes?: number;
  /** The first client port. */
  readonly port: number;
  /** The data directory, relative to the working directory. */
  readonly data: string;
  /** Restart a node when its process exits. */
  readonly restart: boolean;
}

const SERVE: NodeProgram = {
  args: [fileURLToPath(new URL('../../cli.js', import.meta.url)), 'serve', '--supervised'],
};

/**
 * Runs a local cluster until a signal stops it.
 *
 * @returns the exit code
 * @throws UserError if a port is in use or the data directory does not match
 */
export async function dev(options: DevOptions, program: NodeProgram = SERVE): Promise<number> {
  const count = numberOfNodes(options.data, options.nodes);
  const planned = layOut(count, options.port, options.data);
  await awaitLeftovers(options.data, planned);
  await checkPorts(planned);
  const nodes = await withFreeHttpPorts(planned);
  prepareDirectory(options.data, nodes, spareNode(nodes, options.data));

  const screen = screenFor(process.stdout);
  noteTolerance(count, screen);
  const cluster = new DevCluster({
    nodes,
    directory: options.data,
    program,
    whenChildEnds: options.restart ? 'restart' : 'report',
    screen,
  });
  ignoreClosedOutput();
  const removeSignalHandlers = onStopSignals((signal) => {
    screen.line(`${signal}: stopping ${count === 1 ? 'the node' : `${count} nodes`}`);
    cluster.stop(0);
  });
  const leaveReopening = onReopenLogs(() => cluster.reopenLogs());
  const exitCode = await cluster.run();
  leaveReopening();
  screen.close();
  removeSignalHandlers();
  return exitCode;
}

function noteTolerance(count: number, screen: Screen): void {
  if (count % 2 === 1 || (count === 2 && process.env['BELLWETHER_WITNESS'])) return;
  const what = `${count} nodes tolerate no more failures than ${count - 1}`;
  screen.line(`note: ${what}; an odd number is better`);
}
