import { accessSync, constants } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { findDirectoryOwner, openNewestSnapshot, RealFileSystem } from '@bellwether/storage';
import type { Logger } from '../../common/log/logger.ts';
import { serverIdOf } from '../../common/server-id.ts';
import { nameOf } from '../../remote/ask-word.ts';
import type { DiscoveryConfig, MemberConfig, NodeConfig } from '../node-config.ts';
import { configuredAddress } from '../own-address.ts';
import type { NodeCondition } from '../probes/node-condition.ts';
import { type InitialMembership, firstStart, type Inputs, type Waiting } from './bootstrap.ts';
import { type NamedNode, namedNodes } from './named-nodes.ts';
import { isBelow, renamedMembers } from './renamed-members.ts';
import type { StartupPorts } from './startup-ports.ts';
import { type ViewAnswer, type ViewExchange } from './startup-ports.ts';
import { waitingView } from './waiting-view.ts';

const AGAIN_MS = 500;
const ANSWER_MS_MAX = 3_000;

/** The channels through which a node reports why it is waiting. */
export interface Reports {
  readonly log: Logger;
  readonly condition: NodeCondition;
  readonly ports: StartupPorts;
}

/**
 * Returns the settings with the discovered members. At a node's first start, this waits until it is
 * clear whether the node bootstraps a cluster or joins one, and reports why it is waiting.
 */
export async function withDiscovered(config: NodeConfig, reports: Reports): Promise<NodeConfig> {
  const { discovery, dataDir } = config;
  if (discovery === undefined) return config;
  const { readInitialMembership, writeInitialMembership } = await import('./bootstrap-file.ts');
  const kept = readInitialMembership(dataDir);
  if (kept !== undefined) {
    const { start } = kept;
    const members = await underPresentName(kept, config, discovery, reports);
    if (members !== kept.members)
      writeInitialMembership(dataDir, { start, members }, discovery.name);
    return { ...config, start, members };
  }
  const beginning = await discover(config, discovery, reports);
  writeInitialMembership(dataDir, beginning, discovery.name);
  const nodes = beginning.members.map(({ host }) => host).sort();
  const text = `this node ${beginning.start === 'joins' ? 'joins' : 'bootstraps'} the cluster`;
  reports.log.event('discovered', text, { nodes: nodes.join(',') });
  return { ...config, ...beginning };
}

/** Waits for DNS only if the name is known to have changed, as it has in a clone. */
async function underPresentName(
  { members, name: before }: InitialMembership & { readonly name?: string },
  config: NodeConfig,
  { name }: DiscoveryConfig,
  { log, condition }: Reports,
): Promise<readonly MemberConfig[]> {
  if (before === name || members.every(({ host }) => isBelow(host, name))) return members;
  const id = serverIdOf(config.nodeId);
  // The hosts of a service, as in Kubernetes, show their name themselves.
  const hasChanged = before !== undefined || members.every(({ host }) => host.includes('.svc.'));
  for (; ; await sleep(AGAIN_MS)) {
    const named = await namedNodes(name, configuredAddress(config).port).catch(() => []);
    const own = named.find((node) => node.id === id);
    condition.waitsFor = undefined;
    if (own !== undefined) return renamedMembers(members, named, own);
    if (!hasChanged) return members;
    condition.waitsFor = `${name} must name node ${id}, whose data was discovered under another name`;
    log.event('discoveryWaits', `waiting: ${condition.waitsFor}`);
  }
}

async function discover(
  config: NodeConfig,
  discovery: DiscoveryConfig,
  { log, condition, ports }: Reports,
): Promise<InitialMembership> {
  const id = serverIdOf(config.nodeId);
  const hasData = checkDirectory(config.dataDir);
  const initialIndex = initialIndexIn(config);
  /** The first proposal stands: two different ones could become two clusters. */
  let proposed: readonly MemberConfig[] | undefined;
  const report = (next: Waiting): void => {
    proposed ??= next.proposes;
    condition.waitsFor = next.waitsFor;
    ports.view = waitingView(id, next.waitsFor, next.proposes && proposed);
  };
  report({ waitsFor: `${discovery.name} is being looked up` });
  for (; ; await sleep(AGAIN_MS)) {
    const next = await askOnce(config, ports.exchange, { id, discovery, hasData, initialIndex });
    if ('start' in next) {
      condition.waitsFor = undefined;
      ports.view = undefined;
      return next;
    }
    report(next);
    await ports.open();
    log.event('discoveryWaits', `waiting: ${next.waitsFor}`);
  }
}

/**
 * Returns whether the directory has data. A node that cannot use its directory must not answer
 * that it has no cluster.
 *
 * @throws the system's error
 */
function checkDirectory(dataDir: string): boolean {
  const files = new RealFileSystem();
  files.makeDirectory(dataDir);
  accessSync(dataDir, constants.R_OK | constants.W_OK | constants.X_OK);
  return findDirectoryOwner(files, dataDir) !== undefined;
}

function initialIndexIn({ dataDir, clusterId }: NodeConfig): number | undefined {
  const reader = openNewestSnapshot(new RealFileSystem(), dataDir, clusterId);
  reader?.close();
  return reader?.metadata.membership.voters.length === 0 ? reader.metadata.index : undefined;
}

async function askOnce(
  config: NodeConfig,
  exchange: ViewExchange,
  own: Pick<Inputs, 'id' | 'discovery' | 'hasData' | 'initialIndex'>,
): Promise<InitialMembership | Waiting> {
  const { id, discovery } = own;
  const { port, tls } = configuredAddress(config);
  const named = await namedNodes(discovery.name, port).catch((error: Error) => error);
  if (named instanceof Error) return { waitsFor: named.message };
  const untilMs = performance.now() + ANSWER_MS_MAX;
  const others = named.filter((node) => node.id !== id);
  const answers = await Promise.all(
    others.map((node) => exchange.ask({ ...node, ...(tls && { tls }) }, untilMs)),
  );
  const views = answers.flatMap(({ view }) => view ?? []);
  const [unclear] = answers.flatMap((answer, at) => whyUnclear(answer, others[at]!) ?? []);
  return firstStart({ ...own, named, views, unclear });
}

/**
 * Only a node's own answer shows what it has. A refused connection, a closed one and a timeout all
 * look the same for an empty node and for a stopped member with data.
 */
function whyUnclear({ view, reason }: ViewAnswer, node: NamedNode): string | undefined {
  if (view?.node === node.id) return undefined;
  const why = view ? `node ${view.node} answers there` : (reason ?? 'it does not answer "view"');
  return `node ${node.id} at ${nameOf(node)} must answer before a cluster is bootstrapped: ${why}`;
}
