import { execFile, execFileSync } from 'node:child_process';
import { Client } from '@bellwether/client';
import { BUILT_COMMAND, findFreePorts, titled, whyNoPosix } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { Outcome } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { SERVER } from './server-command.ts';
import { sharedCluster } from './shared-cluster.ts';

const missing = whyNoPosix('named pipes');
const withCluster = sharedCluster({ without: ['group'] });

/** Like a real lookup, one of `mute…` holds a thread. The other names need a free one. */
const RESOLVER = `
const dns = require('node:dns/promises');
const { open } = require('node:fs/promises');
const { lookup } = dns;
dns.lookup = (host, options) =>
  host.startsWith('mute') ? open(__dirname + '/pipe') : lookup(host === 'near.test' ? 'localhost' : host, options);`;

function runCommand(...args: readonly string[]): Promise<Outcome> {
  const directory = scratchDirectory({ 'resolver.cjs': RESOLVER });
  execFileSync('mkfifo', [`${directory}/pipe`]);
  const env = {
    ...process.env,
    BELLWETHER_DNS: undefined,
    NODE_OPTIONS: `--require ${directory}/resolver.cjs`,
  };
  const options = { env, maxBuffer: Infinity };
  return new Promise((resolve) => {
    const child = execFile(process.execPath, [BUILT_COMMAND, ...args], options, (_, out, err) =>
      resolve({ code: child.exitCode ?? -1, out, err }),
    );
    onTestFinished(() => void child.kill('SIGKILL'));
  });
}

describe.skipIf(missing || SERVER !== 'bellwether')(
  titled('a command', missing),
  { timeout: 90_000 },
  () => {
    it('reports and exits with its code, although more lookups hang than Node.js has threads', () =>
      withCluster(async (cluster) => {
        const [dead] = await cluster.followers();
        await dead!.kill();
        const mute = [1, 2, 3, 4, 5].map((at) => `mute${at}.test:1`);
        const [closed] = await findFreePorts(1);
        const servers = [...mute, `near.test:${closed}`, cluster.connectString].join();
        const { code, out } = await runCommand('health', '--json', '--server', servers);
        expect(code).toBe(1);
        expect(JSON.parse(out)).toMatchObject({
          notes: [expect.stringContaining(`ask ${mute.join(', ')} directly`)],
        });
      }));

    it('explains a name that does not exist', async () => {
      // Its label is too long for DNS, so the system resolver rejects it without a query.
      const { code, out } = await runCommand(
        'health',
        '--json',
        '--server',
        `${'x'.repeat(64)}.test:1`,
      );
      expect([code, JSON.parse(out)]).toMatchObject([
        2,
        { nodes: [{ reasonCode: 'unknownHost' }] },
      ]);
    });

    it('prints more than a pipe takes at once', () =>
      withCluster(async (cluster) => {
        const data = 'x'.repeat(1_000_000);
        await using client = await Client.connect(cluster.connectString);
        await client.create('/large', data);
        const { out } = await runCommand('get', '/large', '--server', cluster.connectString);
        expect(out.trimEnd().length).toBe(data.length);
      }));
  },
);
