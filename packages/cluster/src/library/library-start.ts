import { problemInOptions } from '@bellwether/basics';
import type { ConsensusClient } from '../service/channel/consensus-client.ts';
import { ClusterError } from '../shared/errors.ts';
import { LIMITS } from '../shared/limits.ts';
import { isClusterId } from './options-check.ts';
import type { ClusterOptions } from './options.ts';
import { missingCopyOf } from '../shared/repair/missing-copy.ts';
import { isDurable } from '../shared/state-machine.ts';
import { checkFixedDirectory, type DataOwner } from '../service/formation/data-ownership.ts';
import { DiscoveredNode, type RunningNode } from '../service/formation/discovered-node.ts';
import {
  DISCOVERY_OPTIONS,
  problemsInDiscovery,
  replicaTlsOf,
  type DiscoveryOptions,
} from '../service/formation/discovery-options.ts';
import { forLocalReplica } from '../service/formation/local-application.ts';
import { problemsInLoneNode, withVariables } from '../service/node-options.ts';

/** The options that discovery decides itself. */
const DECIDED = [
  'id',
  'nodeId',
  'peers',
  'start',
  'join',
  'removeDeadAfterMs',
  'replaceDeadAfterMs',
] as const;

/** The options of `Cluster.start` or `ClusterHost.start` with `discovery` for `id` and `peers`. */
export type WithDiscovery<Options> = Omit<Options, (typeof DECIDED)[number]> &
  DiscoveryOptions & {
    /** Default: `BELLWETHER_DISCOVERY`. Without either, a single node runs without a network. */
    readonly discovery?: DiscoveryOptions['discovery'];
  };

type StartOptions = Pick<ClusterOptions, 'id' | 'peers' | 'dataDir' | 'clusterId' | 'onEvent'>;

/** How to run a `Cluster` or a `ClusterHost` under discovery. */
export interface NodeKind<Options, Node> {
  readonly defaultName: string;
  /** Throws ClusterError BAD_OPTIONS. */
  check(options: Options): void;
  start(options: Options, discovered: DiscoveredNode): Promise<readonly [Node, RunningNode]>;
}

export function usesDiscovery<Options>(given: unknown): given is WithDiscovery<Options> {
  if (typeof given !== 'object' || given === null) return false;
  if (!('discovery' in given)) return !DECIDED.some((key) => key in given);
  return given.discovery !== undefined || !('peers' in given);
}

/** More elections than another cluster can have had in the seconds since it was last heard. */
const UNSEEN_TERMS = 100;

interface NodeHooks extends Partial<RunningNode> {
  readonly promotionChecks?: number;
  readonly onStatus?: () => void;
}

/** By default, the fencing tokens are those of `lead`, which follow the term. */
export function managedNodeOf(
  consensus: ConsensusClient,
  { onStatus, promotionChecks = LIMITS.promotionChecks, ...hooks }: NodeHooks = {},
): RunningNode {
  return {
    tokens: {
      get highest() {
        return consensus.status.leadership.term;
      },
      margin: UNSEEN_TERMS,
      raiseAbove: (term) => consensus.skipTerms(term),
    },
    promotionMs: promotionChecks * LIMITS.membershipCheckMsMax,
    missingCopy: () => missingCopyOf(consensus.status),
    setSuspended: (isSuspended) => consensus.setSuspended(isSuspended),
    ...hooks,
    watchStatus(listener) {
      consensus.onStatus = () => {
        onStatus?.();
        listener();
      };
    },
    get status() {
      return consensus.status;
    },
    changeMembers: (change) => void consensus.changeMembers(change),
    setAddresses: (addresses) => consensus.setAddresses(addresses),
    setWitness: (view) => consensus.setWitness(view),
    watchClaims: (listener) => consensus.watchClaims(listener),
  };
}

/** @throws ClusterError MEMBERS_REFUSED if discovery manages the members */
export function checkManualMembers(discovered: DiscoveredNode | undefined, what: string): void {
  if (discovered === undefined) return;
  const why = 'with `discovery`, nodes join and leave by starting and stopping';
  throw new ClusterError('MEMBERS_REFUSED', `${what} is not available: ${why}`);
}

/** @param options checked options with `id` and `peers`. @throws as `checkFixedDirectory` */
export function checkFixedStart(options: StartOptions, defaultName: string): void {
  const { dataDir, clusterId: name = defaultName } = options;
  checkFixedDirectory({ dataDir, name, product: productOf(options) });
}

function productOf(options: object): DataOwner['product'] {
  const { stateMachine } = options as Partial<ClusterOptions>;
  return stateMachine !== undefined && isDurable(stateMachine) ? 'durable' : 'other';
}

/** Finds or bootstraps the cluster, and resolves when the node is a member. */
export async function startDiscovered<
  Options extends StartOptions,
  Node extends { stop(): Promise<void> },
>(given: WithDiscovery<Options>, kind: NodeKind<Options, Node>): Promise<Node> {
  const [options, rest] = splitOptions(given);
  const { dataDir, clusterId: name = kind.defaultName, onEvent } = rest as Partial<StartOptions>;
  const optionsWith = (decided: object): Options => ({ ...rest, ...decided }) as Options;
  kind.check(optionsWith({ id: 1, peers: [{ id: 1, host: 'localhost', port: 0 }] }));
  if (!isClusterId(`${name}.0123456789abcdef`)) {
    throw new ClusterError('BAD_OPTIONS', 'clusterId: is too long for use with discovery');
  }
  const warn = onEvent ?? ((text: string): void => process.emitWarning(text, 'ClusterWarning'));
  let node: Node | undefined;
  const discovered: DiscoveredNode = new DiscoveredNode({
    name,
    options,
    dataDir,
    product: productOf(rest),
    startNode: async (setup) => {
      const [started, managed] = await kind.start(optionsWith(setup), discovered);
      node = started;
      return managed;
    },
    onEvent: (text, level) => (level === 'warn' ? warn(text) : onEvent?.(text)),
    onError: (error) => warn(error.message),
  });
  try {
    await discovered.start();
  } catch (error) {
    await node?.stop();
    discovered.releaseDirectory();
    throw error;
  }
  return node!;
}

/** The witness and the options of security go into both parts. @throws ClusterError BAD_OPTIONS */
function splitOptions(given: DiscoveryOptions): readonly [DiscoveryOptions, object] {
  const entries = Object.entries(withVariables(given));
  const isOwn = (key: string): boolean => Object.hasOwn(DISCOVERY_OPTIONS, key);
  const options: DiscoveryOptions = Object.fromEntries(entries.filter(([key]) => isOwn(key)));
  const rest = Object.fromEntries(entries.filter(([key]) => !isOwn(key)));
  const wrongKind = problemInOptions(options, DISCOVERY_OPTIONS);
  const problems = [
    ...DECIDED.filter((key) => key in rest).map((key) => `${key}: cannot be used with discovery`),
    ...(wrongKind === undefined ? problemsInDiscovery(options) : [wrongKind]),
    ...problemsInLoneNode(options),
  ];
  if (problems.length > 0) throw new ClusterError('BAD_OPTIONS', problems.join('; '));
  const complete = forLocalReplica(options, rest['clusterId'] as string | undefined);
  const { witness, secret, allowPlaintext, tls } = complete;
  return [complete, { ...rest, witness, secret, allowPlaintext, tls: replicaTlsOf(tls) }];
}
