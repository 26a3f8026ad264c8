import { spawnSync } from 'node:child_process';
import { chownSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { askMode, Network, signalProcess } from '@bellwether/testbed';
import { Client } from '@bellwether/client';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { ROOT as REPOSITORY } from '../docs/blocks.ts';
import { ENTRYPOINT, IMAGE_ROOT as ROOT, IMAGE_VARIABLES, RUN_CONTAINER } from './image.ts';
import { poll } from './poll.ts';
import { ServerProcess } from './server-process.ts';

const FIRST = '/bin/sh /opt/package/entrypoint.sh';
const DEADLINE_MS = 90_000;
const IDS = [1, 2, 3];

interface Compose {
  readonly services: Readonly<
    Record<
      string,
      {
        readonly environment: Readonly<Record<string, string | number>>;
        readonly healthcheck: { readonly test: readonly string[] };
      }
    >
  >;
}
const COMPOSE = readFileSync(join(REPOSITORY, 'deploy/container/compose.yaml'), 'utf8');
const { services } = parse(
  COMPOSE.replace(/\$\{BELLWETHER_SECRET.*\}/, 'the secret of this test'),
  { merge: true },
) as Compose;

const title = `containers${ROOT === undefined ? ' (skipped: npm run proof -- container runs them)' : ''}`;

describe.skipIf(ROOT === undefined)(title, () => {
  let network: Network;
  let directory: string;
  const containers = new Map<number, ServerProcess>();

  beforeAll(() => {
    network = Network.create(IDS.length);
    directory = mkdtempSync(join(tmpdir(), 'bellwether-containers-'));
    const names = IDS.map((id) => `${network.addressOf(id)} zoo${id}\n`).join('');
    mkdirSync(join(directory, 'etc'));
    writeFileSync(join(directory, 'etc', 'hosts'), `127.0.0.1 localhost\n${names}`);
    for (const id of IDS) {
      for (const volume of ['data', 'datalog', 'logs']) {
        const path = join(directory, String(id), volume);
        mkdirSync(path, { recursive: true });
        chownSync(path, 1000, 1000);
      }
    }
  });
  afterEach(({ task }) => {
    if (task.result?.state !== 'fail') return;
    for (const [id, { output }] of containers) console.error(`--- container ${id}\n${output}`);
  });
  afterAll(async () => {
    for (const [id, container] of containers) {
      // All processes of a container end with its first.
      if (container.isRunning) signalProcess(processIn(id, FIRST), 'SIGKILL');
      await container.waitForEnd();
    }
    network.destroy();
    rmSync(directory, { recursive: true, force: true });
  });

  const addressOf = (id: number): string => `${network.addressOf(id)}:2181`;

  /** As the compose file has it, with more variables of ZooKeeper's image. */
  function start(id: number): void {
    const command = network.commandOn(id, [
      RUN_CONTAINER,
      ROOT!,
      join(directory, String(id)),
      join(directory, 'etc'),
      `zoo${id}`,
      ...IMAGE_VARIABLES,
      ...Object.entries(services[`zoo${id}`]!.environment).map((each) => each.join('=')),
      'ZOO_CFG_EXTRA=maxSessionTimeout=30000 reconfigEnabled=true',
      'ZOO_4LW_COMMANDS_WHITELIST=srvr,mntr,ruok',
      ...ENTRYPOINT,
    ]);
    containers.set(id, new ServerProcess(command));
  }

  async function leaderAmong(ids: readonly number[]): Promise<number> {
    return poll('one leads', DEADLINE_MS, async () => {
      const modes = await Promise.all(ids.map((id) => askMode(addressOf(id))));
      const isServed = modes.every((mode) => mode !== undefined);
      const at = modes.indexOf('leader');
      return isServed && at >= 0 ? ids[at] : undefined;
    });
  }

  /** Process ids as this machine has them, of what runs in a container. */
  function processIn(id: number, name: string): number {
    const group = containers.get(id)!.pid!;
    const found = descendantsOf(group).find((pid) => commandOf(pid).includes(name));
    expect(found, `${name} runs in container ${id}`).toBeDefined();
    return found!;
  }

  /** As a health check: in the container's file system and process table. */
  function shellIn(id: number, script: string): string {
    const enter = ['--all', '--root', '--wd', `--target=${processIn(id, FIRST)}`, '-S', '1000'];
    const command = [...enter, '/usr/bin/env', '-i', ...IMAGE_VARIABLES, '/bin/sh', '-c', script];
    const { stdout, stderr } = spawnSync('nsenter', command, { encoding: 'utf8' });
    return stdout + stderr;
  }

  it(
    'runs under an arbitrary user id, with the configuration that it is given',
    async () => {
      const volumes = join(directory, 'arbitrary');
      mkdirSync(join(volumes, 'my'), { recursive: true });
      // As a runtime initializes a volume.
      spawnSync('cp', ['-a', join(ROOT!, 'data'), volumes]);
      writeFileSync(
        join(volumes, 'my', 'node.yaml'),
        '{ nodeId: 7, dataDir: /data, client: { port: 2199 } }',
      );
      const runtime = [RUN_CONTAINER, ROOT!, volumes, join(directory, 'etc'), 'any'] as const;
      const command = [...runtime, ...IMAGE_VARIABLES, ...ENTRYPOINT, '/my/node.yaml'] as const;
      const container = new ServerProcess(network.commandOn(1, command), {
        CONTAINER_USER: '1000650000:0',
      });
      containers.set(7, container);
      await container.waitForOutput(/node=7 .*port=2199[^]*serving=true/);
      signalProcess(processIn(7, FIRST), 'SIGTERM');
      await container.waitForEnd();
    },
    DEADLINE_MS,
  );

  it(
    'three of them lose their leader, in both ways, and nothing else',
    { timeout: 300_000 },
    async () => {
      IDS.forEach(start);
      const first = await leaderAmong(IDS);
      const client = await Client.connect(IDS.map(addressOf).join(','));
      await client.create('/kept', 'yes');
      expect(shellIn(first, 'zkServer.sh status')).toBe('Mode: leader\n');
      expect(shellIn(first, 'nc -z localhost 2181 && echo ruok | nc -w 2 localhost 2181')).toBe(
        'imok',
      );

      // Stopped: the first process passes the signal on, and ends when the node has.
      signalProcess(processIn(first, FIRST), 'SIGTERM');
      await containers.get(first)!.waitForEnd();
      expect(containers.get(first)!.output).toContain('handed over');
      const second = await leaderAmong(IDS.filter((id) => id !== first));
      start(first);
      expect(await leaderAmong(IDS)).toBe(second);

      // Its service dies: the consensus hands over before the container ends.
      signalProcess(processIn(second, 'bellwether serve'), 'SIGKILL');
      await containers.get(second)!.waitForEnd();
      const rest = IDS.filter((id) => id !== second);
      await leaderAmong(rest);
      const read = await poll('the data is there', DEADLINE_MS, async () =>
        client.getData('/kept').catch(() => undefined),
      );
      expect(Buffer.from(read.data).toString()).toBe('yes');
      await client.close();
      const [, program = '', ...args] = services[`zoo${rest[0]}`]!.healthcheck.test;
      const [ip, ...more] = network.commandOn(rest[0]!, [program, ...args]);
      expect(spawnSync(ip, more).status).toBe(0);
    },
  );
});

function commandOf(pid: number): string {
  return readFileSync(`/proc/${pid}/cmdline`, 'utf8').replaceAll('\0', ' ');
}

function descendantsOf(pid: number): readonly number[] {
  const children = readFileSync(`/proc/${pid}/task/${pid}/children`, 'utf8').trim();
  const own = children === '' ? [] : children.split(' ').map(Number);
  return [...own, ...own.flatMap(descendantsOf)];
}
