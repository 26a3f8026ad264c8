import type { PeerMessage } from '@bellwether/cluster/internal';
import type { ConsensusDriver } from '@bellwether/cluster/testing';
import type { NodeId, Role, Term } from '@bellwether/raft';
import { NO_NODE } from '@bellwether/raft';
import type { Chronicle, Tone } from './chronicle.ts';
import type { Cell } from './log-tail.ts';

/** The last observed state of a node. */
interface Seen {
  readonly role: Role;
  readonly term: Term;
  readonly leaderId: NodeId;
  readonly isServing: boolean;
}

const NOTHING: Seen = { role: 'follower', term: 0, leaderId: NO_NODE, isServing: false };

/** Returns the nodes that relay a node's messages to `peer`; none if the link is used directly. */
export const relaysOf = (driver: ConsensusDriver, peer: NodeId): readonly NodeId[] =>
  driver.transport.linkTo?.(peer)?.via ?? [];

/** Describes the nodes' behaviour in sentences, without repeating retransmitted messages. */
export class Narrator {
  readonly #chronicle: Chronicle;
  readonly #seen = new Map<NodeId, Seen>();
  /** The pre-vote responses received by each leaderless node. */
  readonly #asking = new Map<NodeId, Set<string>>();
  /** The term in which each follower's log last matched the leader's. */
  readonly #compared = new Map<NodeId, Term>();
  /** The last reported relays of each pair of nodes. */
  readonly #relays = new Map<string, string>();

  constructor(chronicle: Chronicle) {
    this.#chronicle = chronicle;
  }

  /** Forgets a killed node's state. */
  onEnded(node: NodeId): void {
    this.#seen.delete(node);
    this.#asking.delete(node);
    this.#compared.delete(node);
  }

  /** Reports changes in a node's role, term or leader. */
  onEvent(node: NodeId, driver: ConsensusDriver): void {
    const { role, term, leaderId } = driver.core;
    const was = this.#seen.get(node) ?? NOTHING;
    const { isServing } = driver.leadership;
    const isSame = role === was.role && term === was.term && leaderId === was.leaderId;
    if (isSame && isServing === was.isServing) return;
    const now = { role, term, leaderId, isServing };
    this.#seen.set(node, now);
    this.#reportLeaderLost(node, was, now, driver);
    if (role !== was.role) this.#reportRole(node, was, now);
    if (role === 'leader' && isServing && !was.isServing) {
      this.#report('good', `A majority has node ${node}’s log, so it can accept writes.`, node);
    }
    const isFound = role === 'follower' && leaderId !== NO_NODE && leaderId !== was.leaderId;
    if (isFound) this.#report('note', `Node ${node} follows node ${leaderId}.`, node);
    if (leaderId !== NO_NODE) this.#asking.delete(node);
  }

  onSend(message: PeerMessage, driver: ConsensusDriver): void {
    const { from, to } = message;
    if (from < to) this.#reportRoute(from, to, driver);
    switch (message.type) {
      case 'RequestPreVoteResponse':
        return this.#reportPreVote(message, driver.core.leaderId);
      case 'RequestVoteResponse':
        if (message.granted) this.#report('ask', `Node ${from} votes for node ${to}.`, from);
        return undefined;
      case 'AppendEntriesResponse':
        return this.#reportCatchUp(message);
      case 'HandOver':
        if (message.successor !== to) return undefined;
        return this.#report(
          'alarm',
          `Node ${from} is unhealthy and transfers leadership to node ${to}.`,
          from,
        );
      default:
        return undefined;
    }
  }

  /** Reports uncommitted entries that a node has discarded. */
  onReplaced(node: NodeId, cells: readonly Cell[]): void {
    if (cells.length === 0) return;
    const writes = [...new Set(cells.map(({ text }) => text))].filter((text) => text !== '★');
    if (writes.length === 0) return;
    this.#report(
      'note',
      `Node ${node} drops ${writes.join(', ')}, which never reached a majority.`,
      node,
    );
  }

  #reportRoute(from: NodeId, to: NodeId, driver: ConsensusDriver): void {
    const link = driver.transport.linkTo?.(to);
    if (link === undefined || link.state === 'down') return;
    const pair = `Nodes ${from} and ${to}`;
    const relays = link.via.join(' and ');
    if (relays === (this.#relays.get(pair) ?? '')) return;
    this.#relays.set(pair, relays);
    const nodes = link.via.length === 1 ? 'node' : 'nodes';
    const how =
      relays === '' ? 'use their link again' : `bypass their link through ${nodes} ${relays}`;
    this.#report('good', `${pair} ${how}.`, from);
  }

  #reportLeaderLost(node: NodeId, was: Seen, now: Seen, driver: ConsensusDriver): void {
    const { leaderId } = was;
    const hasLost = was.role === 'follower' && leaderId !== NO_NODE && now.leaderId === NO_NODE;
    if (!hasLost || now.term !== was.term) return;
    const isConnected = driver.transport.isConnected(leaderId);
    const why = isConnected ? 'has stopped hearing' : 'has lost its connection to';
    this.#report('alarm', `Node ${node} ${why} the leader, node ${leaderId}.`, node);
  }

  #reportRole(node: NodeId, was: Seen, { role, leaderId }: Seen): void {
    if (role === 'preCandidate') {
      if (this.#asking.has(node)) return;
      this.#asking.set(node, new Set());
      this.#report(
        'ask',
        `Node ${node} asks the others whether they have lost the leader too.`,
        node,
      );
    } else if (role === 'candidate') {
      this.#report('ask', `A majority agrees. Node ${node} requests votes.`, node);
    } else if (role === 'leader') {
      const why =
        was.role === 'follower'
          ? 'takes over as leader'
          : 'wins the election and becomes the leader';
      this.#report('good', `Node ${node} ${why}.`, node);
    } else if (was.role === 'leader') {
      const why =
        leaderId === NO_NODE ? 'has lost contact with the majority' : 'learns of a newer leader';
      this.#report('alarm', `Node ${node} ${why} and steps down.`, node);
    }
  }

  #reportPreVote(
    { from, to, granted }: Extract<PeerMessage, { granted: boolean }>,
    leaderId: NodeId,
  ) {
    const answers = this.#asking.get(to);
    const answer = `${from} ${granted}`;
    if (answers === undefined || answers.has(answer)) return;
    const isAlreadyReported = [...this.#asking.values()].some((reported) => reported.has(answer));
    answers.add(answer);
    if (isAlreadyReported) return;
    if (granted) this.#report('ask', `Node ${from} agrees: it has lost the leader too.`, from);
    else if (leaderId !== NO_NODE) {
      const hears =
        from === leaderId
          ? 'is the leader and still has a majority'
          : `still hears from node ${leaderId}`;
      this.#report('ask', `Node ${from} disagrees: it ${hears}.`, from);
    }
  }

  /** Reports a follower's catch-up once per term. */
  #reportCatchUp({ from, to, term, accepted }: Extract<PeerMessage, { accepted: boolean }>) {
    if (this.#compared.get(from) === term) return;
    if (accepted) this.#compared.set(from, term);
    const result = accepted
      ? `has caught up with node ${to}’s log`
      : `is missing part of node ${to}’s log`;
    this.#report('ask', `Node ${from} ${result}.`, from);
  }

  #report(tone: Tone, text: string, node: NodeId): void {
    this.#chronicle.report(tone, text, node);
  }
}
