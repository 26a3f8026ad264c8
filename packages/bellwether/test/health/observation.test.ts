import { setTimeout as sleep } from 'node:timers/promises';
import { names } from '@bellwether/basics';
import { describe, expect, test, vi } from 'vitest';
import { clusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import type { Server } from '../../src/remote/ask-word.ts';
import { coversMembers, leaderAmong, observe } from '../../src/remote/cluster-check/observation.ts';
import { serverThat, summaryOf } from '../support/word-server.ts';
import { viewOf } from './support.ts';

const HOST = '127.0.0.1';
const ALONE = viewOf(1, { configuration: '' });

function configurationAt(ports: readonly number[]): string {
  const lines = ports.map((port, at) => `server.${at + 1}=${HOST}:1:1:participant;${HOST}:${port}`);
  return [...lines, 'version=0'].join('\n');
}

/** A node of Bellwether that has applied `applied()` entries, in a cluster of those at `ports`. */
async function node(
  id: number,
  ports: () => readonly number[],
  applied: () => number,
): Promise<Server> {
  const mode = id === 1 ? 'leader' : 'follower';
  return await serverThat((word) => {
    if (word === 'srvr') return summaryOf(mode, applied());
    const configuration = configurationAt(ports());
    return JSON.stringify(viewOf(id, { configuration, applied: applied() }));
  });
}

/**
 * Three nodes whose leadership goes from node 3 to node 1. Each gives its first `outdated[id - 1]`
 * answers as of the old term.
 */
async function handingOver(outdated: readonly number[]): Promise<Server[]> {
  const start = (count: number, at: number): Promise<Server> => {
    const id = at + 1;
    let asked = 0;
    return serverThat((word) => {
      const [leader, term] = asked++ < count ? [3, 17] : [1, 18];
      const mode = id === leader ? 'leader' : 'follower';
      if (word === 'srvr') return summaryOf(mode, 100);
      const configuration = configurationAt(servers.map(({ port }) => port));
      return JSON.stringify(viewOf(id, { mode, leader, term, configuration }));
    });
  };
  const servers = await Promise.all(outdated.map(start));
  return servers;
}

function lookingUp(name: string, lookUp: () => Promise<readonly string[]>) {
  const find = names.find.bind(names);
  return vi
    .spyOn(names, 'find')
    .mockImplementation((host) => (host === name ? lookUp() : find(host)));
}

describe('observing a cluster', () => {
  test.each([
    ['the new leader takes over between two questions', [1, 0, 0]],
    ['the old leader steps down between two questions', [0, 0, 1]],
    ['the new leader answers as a follower', [2, 0, 0]],
    ['the old leader answers as the leader', [0, 0, 2]],
    ['only a follower knows the new leader', [4, 0, 2]],
  ])('finds one leader when %s', async (_when, outdated) => {
    const { answers } = await observe(await handingOver(outdated), 20_000);
    expect(answers.map(({ mode }) => mode)).toEqual(['leader', 'follower', 'follower']);
    expect(leaderAmong(answers)?.id).toBe(1);
  });

  test('begins with one server and finds the others', async () => {
    const ports: number[] = [];
    for (const id of [1, 2, 3])
      ports.push(
        (
          await node(
            id,
            () => ports,
            () => 7,
          )
        ).port,
      );
    const { list, answers } = await observe([{ host: HOST, port: ports[1] ?? 0 }], 20_000);
    expect(list?.members.map(({ clients }) => clients?.port)).toEqual(ports);
    expect(new Set(answers.map(({ view }) => view?.node))).toEqual(new Set([1, 2, 3]));
  });

  test('is not delayed by a silent server', async () => {
    const silent = await serverThat(() => undefined);
    const ports = [0, 0, silent.port];
    for (const id of [1, 2])
      ports[id - 1] = (
        await node(
          id,
          () => ports,
          () => 7,
        )
      ).port;
    const { answers } = await observe([{ host: HOST, port: ports[0] ?? 0 }], 400);
    expect(answers.map(({ state }) => state).sort()).toEqual(['serving', 'serving', 'silent']);
  });

  test('ignores the silent configured peers of a node that serves alone', async () => {
    const alone = await serverThat((word) =>
      word === 'srvr'
        ? summaryOf('standalone', 1)
        : JSON.stringify({ ...ALONE, mode: 'standalone' }),
    );
    const removed = await serverThat(() => undefined);
    const health = await clusterHealth([alone], 2_000, [removed]);
    expect(health).toMatchObject({ status: 'well', nodes: [{ state: 'serving' }] });
  });

  test('is not delayed by a name that gets no answer, which is no problem of the cluster', async () => {
    const servers = await handingOver([0, 0, 0]);
    using _ = lookingUp('mute.test', () => new Promise(() => undefined));
    const health = await clusterHealth([...servers, { host: 'mute.test', port: 1 }], 2_000);
    expect(health).toMatchObject({ problems: [], notes: [expect.stringContaining('mute.test:1')] });
  });

  test('waits beyond its timeout for a name, if no other server reports on the members', async () => {
    const [first, second] = await Promise.all(
      ['leader', 'follower'].map((mode) =>
        serverThat((word) => (word === 'srvr' ? summaryOf(mode, 1) : '')),
      ),
    );
    // The slow lookup is the subject of the test.
    const late = sleep(1_200, [HOST]);
    using _ = lookingUp('late.test', () => late);
    const servers = [first!, { ...second!, host: 'late.test' }];
    const { answers } = await observe(servers, 1_000, coversMembers);
    expect(answers.map(({ mode }) => mode)).toEqual(['leader', 'follower']);
  });

  test('does not mistake entries in flight for lag', async () => {
    let asked = 0;
    const ports: number[] = [];
    ports.push(
      (
        await node(
          1,
          () => ports,
          () => 1_000,
        )
      ).port,
    );
    // Catches up while it is asked again and again.
    ports.push(
      (
        await node(
          2,
          () => ports,
          () => Math.min(990 + ++asked, 1_000),
        )
      ).port,
    );
    const { answers } = await observe([{ host: HOST, port: ports[0] ?? 0 }], 20_000);
    expect(answers.map(({ progress }) => progress?.entries)).toEqual([1_000, 1_000]);
  });

  test('waits for an election that is under way', async () => {
    let asked = 0;
    const server = await serverThat((word) => {
      if (word === 'srvr') asked++;
      if (asked <= 3) return 'This ZooKeeper instance is not currently serving requests\n';
      return word === 'srvr' ? summaryOf('standalone', 1) : JSON.stringify(ALONE);
    });
    const { answers } = await observe([server], 20_000);
    expect(answers.map(({ state }) => state)).toContain('serving');
  });

  test('learns the id of a node that has no view', async () => {
    const answers: Record<string, string> = {
      srvr: summaryOf('standalone', 1),
      fovr: '{"node":7,"failovers":[]}',
    };
    const server = await serverThat((word) => answers[word] ?? '');
    expect((await observe([server], 15_000)).answers).toMatchObject([{ id: 7 }]);
  });

  test('does not send Apache ZooKeeper words that it would log as broken frames', async () => {
    const words: string[] = [];
    const server = await serverThat((word) => {
      words.push(word);
      return word === 'srvr' ? summaryOf('standalone', 2 ** 32 + 5, '3.8.0-1, built on 2022') : '';
    });
    const { answers } = await observe([server], 20_000);
    expect(answers[0]).toMatchObject({ state: 'serving', progress: { epoch: 1, entries: 5 } });
    expect(words).toEqual(['srvr', 'conf', 'mntr']);
  });
});
