import { setTimeout as sleep } from 'node:timers/promises';
import { findDirectoryOwner, RealFileSystem } from '@bellwether/storage';
import { nameOf } from '../cli/ask-word.ts';
import { REFUSED } from '../cli/no-answer.ts';
import { askServer, type ServerAnswer } from '../health/server-answer.ts';
import type { Logger } from '../logger.ts';
import type { DiscoveryConfig, NodeConfig } from '../node-config.ts';
import { serverIdOf } from '../server-id.ts';
import { ownPlace } from '../server/own-place.ts';
import { type Beginning, firstStart } from './first-start.ts';
import { namedNodes } from './named-nodes.ts';

const AGAIN_MS = 500;
const ANSWER_MS_MAX = 3_000;

/**
 * The settings with the members that `discovery` leads to. At a node's first start this waits, and logs for what,
 * until it is clear whether the node founds a cluster or joins one.
 */
export async function withDiscovered(config: NodeConfig, log: Logger): Promise<NodeConfig> {
  const { discovery, dataDir } = config;
  if (discovery === undefined) return config;
  const { readBeginning, writeBeginning } = await import('./beginning-file.ts');
  const kept = readBeginning(dataDir);
  if (kept !== undefined) return { ...config, ...kept };
  const beginning = await discover(config, discovery, log);
  writeBeginning(dataDir, beginning);
  const nodes = beginning.members.map(({ host }) => host).sort();
  log.event('discovered', `this node ${beginning.start} the cluster`, { nodes: nodes.join(',') });
  return { ...config, ...beginning };
}

async function discover(
  config: NodeConfig,
  discovery: DiscoveryConfig,
  log: Logger,
): Promise<Beginning> {
  const { dataDir, client, security } = config;
  const id = serverIdOf(config.nodeId);
  const port = client.port ?? security?.clients?.listen?.port ?? 0;
  const { tls } = ownPlace({ address: 'localhost', family: 'IPv4', port }, config);
  const hasData = findDirectoryOwner(new RealFileSystem(), dataDir) !== undefined;
  for (; ; await sleep(AGAIN_MS)) {
    const named = await namedNodes(discovery.name, port).catch((error: Error) => error);
    if (named instanceof Error) {
      log.event('discoveryWaits', `waiting: ${named.message}`);
      continue;
    }
    const untilMs = performance.now() + ANSWER_MS_MAX;
    const others = named.filter((node) => node.id !== id);
    const answers = await Promise.all(
      others.map((node) => askServer({ ...node, ...(tls && { tls }) }, untilMs)),
    );
    const views = answers.flatMap(({ view }) => view ?? []);
    const next = firstStart({ id, discovery, named, views, hasData, unclear: unclearIn(answers) });
    if ('start' in next) return next;
    log.event('discoveryWaits', `waiting: ${next.waitsFor}`);
  }
}

/** A server that may run a cluster and does not tell: only a refused connection shows that none runs there. */
function unclearIn(answers: readonly ServerAnswer[]): string | undefined {
  const unclear = answers.find(
    ({ view, failure }) => view === undefined && failure?.reason !== REFUSED,
  );
  if (unclear === undefined) return undefined;
  return `${nameOf(unclear.server)}: ${unclear.failure?.reason ?? 'it does not answer "view"'}`;
}
