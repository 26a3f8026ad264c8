import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { describe, expect, it, onTestFinished } from 'vitest';
import { consensusProcess, isAlive, killNode, nodeProcesses } from '../src/node-processes.ts';
import { titled, whyNoLinux } from '../src/requirements.ts';

/** Starts one idle child for each of its arguments, and reports when all run. */
const PARENT = `
  const { spawn } = require('node:child_process');
  for (const name of process.argv.slice(1)) {
    spawn(process.execPath, ['-e', 'process.stdin.resume()', name]);
  }
  console.log('started');
`;

async function parentOf(...children: readonly string[]): Promise<number> {
  const parent = spawn(process.execPath, ['-e', PARENT, ...children]);
  const pid = parent.pid!;
  onTestFinished(() => killNode(parent));
  await once(parent.stdout, 'data');
  return pid;
}

const missing = whyNoLinux('/proc');

describe.skipIf(missing !== undefined)(titled('the consensus process of a node', missing), () => {
  it('is undefined while the node has only other children', async () => {
    const pid = await parentOf('mount');
    expect(nodeProcesses(pid)).toHaveLength(2);
    expect(consensusProcess(pid)).toBeUndefined();
  });

  it('is found among them', async () => {
    const pid = await parentOf('mount', 'consensus-process.js');
    expect(nodeProcesses(pid).slice(1)).toContain(consensusProcess(pid));
  });

  it('has ended once the node is killed', async () => {
    const processes = nodeProcesses(await parentOf('consensus-process.js'));
    await killNode(processes[0]!);
    expect(processes.map(isAlive)).toEqual([false, false]);
  });
});
