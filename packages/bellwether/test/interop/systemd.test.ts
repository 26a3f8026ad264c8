import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { runUnit } from '../deploy/run-setups.ts';
import { ROOT } from '../docs/blocks.ts';
import { systemd, titleOf } from './requirements.ts';
import { serverCommand } from './server-command.ts';
import { ServerProcess } from './server-process.ts';

/** What systemd does with its socket: Node.js can't. */
const LISTENER = `
import socket, sys
heard = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
heard.bind(sys.argv[1])
print("listening", flush=True)
while True: print(heard.recv(4096).decode(), flush=True)
`;
/** Names its standard error as systemd names the stream to the journal. */
const AS_JOURNAL = 'export JOURNAL_STREAM=$(stat -Lc %d:%i /proc/self/fd/2); exec "$@"';
/** The rating of systemd-analyze: 2.0, in tenths. */
const EXPOSURE_MAX = 20;

describe.skipIf(systemd.missing !== undefined)(titleOf(systemd), () => {
  let directory: string;
  beforeEach(() => (directory = mkdtempSync(join(tmpdir(), 'bellwether-systemd-'))));
  afterEach(() => rmSync(directory, { recursive: true, force: true }));

  it('finds no errors in the unit, and few privileges', () => {
    const text = readFileSync(join(ROOT, 'deploy/systemd/bellwether.service'), 'utf8');
    const unit = join(directory, 'bellwether.service');
    // The command need not be installed here.
    writeFileSync(unit, text.replace('ExecStart=bellwether', `ExecStart=${process.execPath}`));
    const verified = spawnSync('systemd-analyze', ['verify', unit], { encoding: 'utf8' });
    expect(verified.stderr + verified.stdout).toBe('');
    expect(verified.status).toBe(0);
    const args = ['security', '--offline=true', `--threshold=${EXPOSURE_MAX}`, '--no-pager', unit];
    const judged = spawnSync('systemd-analyze', args, { encoding: 'utf8' });
    expect(judged.status, judged.stdout + judged.stderr).toBe(0);
  });

  it('finds no errors in the unit of bellwether run', () => {
    const unit = join(directory, 'shop.service');
    writeFileSync(unit, runUnit().replace(/^ExecStart=\S+/m, `ExecStart=${process.execPath}`));
    const verified = spawnSync('systemd-analyze', ['verify', unit], { encoding: 'utf8' });
    expect(verified.stderr + verified.stdout).toBe('');
    expect(verified.status).toBe(0);
  });

  it("receives the node's readiness, status, watchdog and stop notifications", async () => {
    const socket = join(directory, 'notify');
    const listener = new ServerProcess(['python3', '-c', LISTENER, socket]);
    await listener.waitForOutput(/listening/);
    const [port] = await findFreePorts(1);
    const config = join(directory, 'node.yaml');
    writeFileSync(config, `{ nodeId: 1, dataDir: data, client: { port: ${port} } }`);
    const node = new ServerProcess(['sh', '-c', AS_JOURNAL, 'sh', ...serverCommand(config)], {
      NOTIFY_SOCKET: socket,
      WATCHDOG_USEC: '900000',
    });
    try {
      await listener.waitForOutput(/^READY=1$[\s\S]*^READY=1$/m);
      await listener.waitForOutput(/^STATUS=the node is the leader$/m);
      await listener.waitForOutput(/^WATCHDOG=1$[\s\S]*^WATCHDOG=1$/m);
      await node.end('SIGTERM');
      await listener.waitForOutput(/^STOPPING=1$/m);
      expect(node.exitCode).toBe(0);
      expect(node.output).toMatch(/^(<[346]>[a-z]+: .*\n)+$/);
    } finally {
      await node.end('SIGKILL');
      await listener.end('SIGKILL');
    }
  });
});
