import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { join } from 'node:path';
import { findFreePorts, isInstalled, poll, ServerProcess, titled } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';
import { parse, parseAllDocuments, parseDocument } from 'yaml';
import { blockOf } from '../docs/blocks.ts';
import { call, Supervisors, WAIT, WHY_NO_RUN } from '../run/supervisors.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { RUN_PAGE, runFile, runUnit } from './run-setups.ts';

const VOLUME = '/var/lib/shop';
const POD = 'spec template spec';
const CONTAINER = `${POD} containers 0`;

const IMPORT = /^tar .*/m.exec(blockOf(RUN_PAGE, 'cd deploy/run'))![0];

const objects = ['kubernetes.yaml', 'kubernetes-import.yaml'].flatMap((name) =>
  parseAllDocuments(runFile(name)),
);
const compose = parse(runFile('compose.yaml'), { merge: true }) as {
  name: string;
  services: Record<string, { command: string; volumes: string[] }>;
};

const replicas = Object.entries(compose.services).filter(([name]) => name !== 'balancer');
const WHY_NO_HAPROXY = isInstalled('haproxy') ? undefined : 'no haproxy in the PATH';

/** A field of the first object of that kind. */
function field(kind: string, path: string): unknown {
  const object = objects.find((one) => one.get('kind') === kind)!;
  const value: unknown = object.getIn(path.split(' '));
  expect(value, path).toBeDefined();
  return JSON.parse(JSON.stringify(value));
}

const command = (field('StatefulSet', `${CONTAINER} args`) as string[]).flatMap((it) =>
  it.split('='),
);
const valueOf = (flag: string): string => command[command.indexOf(flag) + 1]!;

describe('the set-ups of bellwether run', () => {
  it('have the same command', () => {
    const ofUnit = /^ExecStart=\S*\/(.*)$/m.exec(runUnit().replaceAll('\\\n', ''))![1]!;
    const ofCompose = replicas.map(([, it]) => it.command);
    // Only the unit's load balancer has an address that is known beforehand.
    for (const text of [ofUnit.replace(/ --trust-proxy \S+/, ''), ...ofCompose])
      expect(text.split(/\s+/)).toEqual(command);
  });

  it("tell the program of the folder that is replicated, on each replica's own volume", () => {
    for (const text of [runUnit(), runFile('Dockerfile')])
      expect(text).toContain(`DATA_DIR=${valueOf('--data')}\n`);
    for (const flag of ['--data', '--state-dir']) expect(valueOf(flag)).toContain(`${VOLUME}/`);
    expect(field('StatefulSet', `${CONTAINER} volumeMounts 0 mountPath`)).toBe(VOLUME);
    for (const [name, { volumes }] of replicas)
      expect(volumes).toEqual([`${name}:${VOLUME}`, `backups:${valueOf('--backup-dir')}`]);
  });

  it('mount one volume for the backups in all pods', () => {
    const claimName = parseDocument(runFile('kubernetes-backups.yaml')).getIn(['metadata', 'name']);
    const volume = { name: 'backups', persistentVolumeClaim: { claimName } };
    const mount = { name: 'backups', mountPath: valueOf('--backup-dir') };
    for (const [kind, spec] of [
      ['StatefulSet', POD],
      ['Pod', 'spec'],
    ] as const) {
      expect(field(kind, `${spec} volumes`)).toContainEqual(volume);
      expect(field(kind, `${spec} containers 0 volumeMounts`)).toContainEqual(mount);
    }
  });

  it.skipIf(WHY_NO_HAPROXY)(titled('have a valid load balancer', WHY_NO_HAPROXY), () => {
    for (const text of [blockOf(RUN_PAGE, 'defaults\n'), runFile('haproxy.cfg')]) {
      expect(text).toContain(`check port ${valueOf('--admin').split(':')[1]} `);
      // HAProxy would look the names up.
      const cwd = scratchDirectory({
        'haproxy.cfg': text.replaceAll(/\w+(?=:8080)/g, '127.0.0.1'),
      });
      execFileSync('haproxy', ['-c', '-f', 'haproxy.cfg'], { cwd });
    }
  });

  it.skipIf(WHY_NO_HAPROXY).each([blockOf(RUN_PAGE, 'defaults\n'), runFile('haproxy.cfg')])(
    titled('have a load balancer (%#) through which a client claims nothing', WHY_NO_HAPROXY),
    async (text) => {
      const [front, back] = (await findFreePorts(2)) as [number, number];
      const server = createServer(({ headers }, response) => response.end(JSON.stringify(headers)));
      onTestFinished(() => void server.close());
      await once(server.listen(back, '127.0.0.1'), 'listening');
      const local = text
        .replace(/^ *bind .*/m, `bind 127.0.0.1:${front}`)
        .replace(/^resolvers .*\n.*/m, '')
        .replace(/default-server [^]*/, `server replica 127.0.0.1:${back}\n`);
      const file = join(scratchDirectory({ 'haproxy.cfg': local }), 'haproxy.cfg');
      const haproxy = new ServerProcess(['haproxy', '-db', '-f', file]);
      onTestFinished(async () => void (await haproxy.end('SIGKILL')));
      const names = 'X-Real-IP X-Forwarded-For X-Forwarded-Host X-Forwarded-Proto Forwarded';
      const headers = Object.fromEntries(names.split(' ').map((name) => [name, 'forged']));
      const ask = () => call(front, '/', { headers }).catch(() => undefined);
      const { body } = await poll('HAProxy', WAIT.timeout, ask);
      expect(body).not.toContain('forged');
      expect(body).toContain('"x-forwarded-for":"127.0.0.1"');
    },
  );

  it("import into the first replica's volume", () => {
    expect(IMPORT).toContain(`-v ${compose.name}_${compose.services['shop1']!.volumes[0]} `);
    const ofSet = (path: string): unknown => field('StatefulSet', path);
    const claim = [ofSet('spec volumeClaimTemplates 0 metadata name'), ofSet('metadata name'), 0];
    expect(field('PersistentVolumeClaim', 'metadata name')).toBe(claim.join('-'));
    expect(field('PersistentVolumeClaim', 'spec')).toEqual(
      ofSet('spec volumeClaimTemplates 0 spec'),
    );
    expect(field('Pod', 'spec volumes 0 persistentVolumeClaim claimName')).toBe(claim.join('-'));
    expect(field('Pod', 'spec securityContext')).toEqual(ofSet(`${POD} securityContext`));
  });

  it('wait for every pod at the first start, and name the ports of the command', () => {
    expect(field('StatefulSet', `${CONTAINER} env`)).toEqual(
      expect.arrayContaining([
        { name: 'BELLWETHER_DISCOVERY', value: field('Service', 'metadata name') },
        {
          name: 'BELLWETHER_EXPECTED_REPLICAS',
          value: String(field('StatefulSet', 'spec replicas')),
        },
      ]),
    );
    expect(field('StatefulSet', `${CONTAINER} ports`)).toEqual([
      { name: 'http', containerPort: Number(valueOf('--port').split(':')[0]) },
      { name: 'admin', containerPort: Number(valueOf('--admin').split(':')[1]) },
    ]);
  });

  it.skipIf(WHY_NO_RUN)(
    titled('adopt an imported folder, and pass their probes', WHY_NO_RUN),
    { timeout: 90_000 },
    async () => {
      const group = await Supervisors.create();
      onTestFinished(() => group.destroy());
      const inGroup = (...path: readonly string[]): string => join(group.directory, ...path);
      const flags = command.slice(command.indexOf('run') + 1, command.indexOf('--'));
      // The harness gives each replica its own ports, on loopback.
      for (const flag of ['--port', '--admin']) flags.splice(flags.indexOf(flag), 2);
      for (const { name, args } of group.all) {
        mkdirSync(inGroup(name));
        const ours = (flag: string): string =>
          flag.replace(VOLUME, inGroup(name)).replace(/^\/backups$/, inGroup('backups'));
        args.push(...flags.map(ours));
      }
      mkdirSync(inGroup('old/data'), { recursive: true });
      writeFileSync(inGroup('old/data/orders'), 'existing');
      const script = IMPORT.replace(/docker run .* (?=tar)/, '')
        .replace('/srv/shop', 'old')
        .replace(VOLUME, group.all[0]!.name);
      execFileSync('sh', ['-ec', script], { cwd: group.directory });

      await group.start();
      for (const replica of group.all) {
        for (const probe of ['livenessProbe', 'readinessProbe']) {
          const path = String(field('StatefulSet', `${CONTAINER} ${probe} httpGet path`));
          await expect.poll(() => replica.probe(path.slice(1)), WAIT).toBe(200);
        }
        const file = inGroup(replica.name, 'data/orders');
        await expect.poll(() => readFileSync(file, 'utf8'), WAIT).toBe('existing');
      }
      await expect
        .poll(() => readdirSync(inGroup('backups')).join(' '), WAIT)
        .toMatch(/\.backup( |$)/);
    },
  );
});
