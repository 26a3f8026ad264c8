import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { findFreePorts } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { withCluster } from './cluster-fixture.ts';
import { SERVER } from './server-command.ts';

const PATIENTLY = { timeout: 30_000 };

async function problemsAt(server: string): Promise<ClusterHealth['problems']> {
  const { out } = await outcomeOf('health', '--json', '--server', server);
  return (JSON.parse(out) as ClusterHealth).problems;
}

describe.runIf(SERVER === 'bellwether')(
  'a fault that one server hides',
  { timeout: 90_000 },
  () => {
    it('is found in a node whose service is frozen, although it still votes', () =>
      withCluster(async (cluster) => {
        const leader = await cluster.waitForLeader();
        const frozen = cluster.nodes.find((node) => node !== leader);
        process.kill(frozen!.pid!, 'SIGSTOP');
        try {
          for (const server of [leader.address, cluster.connectString]) {
            await expect
              .poll(() => problemsAt(server), PATIENTLY)
              .toContainEqual(
                expect.objectContaining({ code: 'nodeUnresponsive', node: frozen!.id }),
              );
          }
        } finally {
          process.kill(frozen!.pid!, 'SIGCONT');
        }
        await expect.poll(() => problemsAt(leader.address), PATIENTLY).toEqual([]);
      }));

    it('is found in a server that was started with a wrong id, or without TLS', () =>
      withCluster(
        async (cluster) => {
          const leader = await cluster.waitForLeader();
          const [wrong, other] = await cluster.followers();
          const { id, configFile, dataDirectory } = wrong!;
          const config = readFileSync(configFile, 'utf8');
          const restartAs = async (newId: number, text = config): Promise<void> => {
            await wrong!.kill();
            rmSync(dataDirectory, { recursive: true });
            writeFileSync(join(dataDirectory, '..', 'myid'), `${newId}`);
            const swapped = text.replaceAll(/^server\.(\d)/gm, (key, own: string) =>
              Number(own) === id ? `server.${newId}` : Number(own) === newId ? `server.${id}` : key,
            );
            writeFileSync(configFile, swapped);
            wrong!.start();
          };
          for (const answeredBy of [7, other!.id]) {
            await restartAs(answeredBy);
            for (const server of [leader.address, cluster.connectString]) {
              await expect
                .poll(() => problemsAt(server), PATIENTLY)
                .toMatchObject([{ code: 'wrongNode', node: id, answeredBy }]);
            }
          }
          await restartAs(id, config.replaceAll(/^ssl.*/gm, ''));
          await expect
            .poll(() => problemsAt(leader.address), PATIENTLY)
            .toMatchObject([{ code: 'handshakeFails', node: id }]);
        },
        { without: ['group', 'names', 'mountPoint'] },
      ));

    it('is found through the admin server of a configuration whose whitelist lacks view', async () => {
      const [adminPort] = await findFreePorts(1);
      const configOf = (id: number) => [
        id === 1 ? `admin.serverPort=${adminPort}` : 'maxClientCnxns=1',
      ];
      await withCluster(
        async ({ nodes: [own, limited] }) => {
          const config = ['--config', own!.configFile];
          const file = join(scratchDirectory(), 'backup');
          expect(await outcomeOf('backup', file, ...config)).toMatchObject({ code: 0 });
          const sockets = [1, 2].map(() => connect(limited!.clientPort, limited!.host));
          onTestFinished(() => sockets.forEach((socket) => socket.destroy()));
          for (const socket of sockets) socket.on('error', () => undefined);
          const reports = [
            async () => (await outcomeOf('health', '--json', ...config)).out,
            async () => (await fetch(`http://127.0.0.1:${adminPort}/commands/cluster`)).text(),
          ];
          for (const report of reports) {
            await expect
              .poll(async () => JSON.parse(await report()) as ClusterHealth, PATIENTLY)
              .toMatchObject({ problems: [{ code: 'connectionLimit', node: limited!.id }] });
          }
        },
        { config: ['4lw.commands.whitelist=ruok,mntr'], configOf, without: ['group'] },
      );
    });

    it('prevents a stop, also if the whitelist lacks view', () =>
      withCluster(
        async (cluster) => {
          const [own, dead] = await cluster.followers();
          await dead!.kill();
          // The members share a machine, and the list has no client ports.
          const server = own!.address.replace(/.*:/, 'localhost:');
          const codes = new Set<number>();
          for (const command of ['upgrade-check', 'prepare-stop']) {
            // During an election it refuses for another reason.
            const ask = async (): Promise<string> => {
              const { code, out } = await outcomeOf(command, '--server', server, '--wait', '0');
              codes.add(code);
              return out;
            };
            await expect.poll(ask, PATIENTLY).toMatch(/the state of .* is unknown/);
          }
          expect([...codes]).toEqual([1]);
        },
        { config: ['4lw.commands.whitelist=ruok,mntr'], without: ['group'] },
      ));
  },
);
