import { realTime } from '@bellwether/basics';
import { hasLeft } from '@bellwether/cluster/internal';
import type { NodeId } from '@bellwether/raft';
import { serverIdOf } from '../../common/server-id.ts';
import { nameOf, type Server } from '../../remote/ask-word.ts';
import { healthIn } from '../../remote/cluster-check/cluster-health.ts';
import { type Observation, observeWith } from '../../remote/cluster-check/observation.ts';
import { healthOfGroup } from '../../remote/cluster-check/one-group.ts';
import { type ReplicaNames, Voice } from '../../remote/cluster-check/wording/voice.ts';
import { NoAnswer } from '../../remote/no-answer.ts';
import { answerFromView, type ServerAnswer, silentAnswer } from '../../remote/server-answer.ts';
import type { Assessment } from '../dashboard/cluster-watch.ts';
import type { PeerAnswer, ViewQuestion } from '../peer-views.ts';
import type { EmbeddedNode } from './embedded-node.ts';

const NO_ANSWER = new NoAnswer('timeout', 'no answer', 'check whether it is running');

export interface ReplicaAnswer {
  readonly node: number;
  /** Its peer address. */
  readonly address: string;
  readonly answer: PeerAnswer | undefined;
}

export interface ReplicaSurvey {
  readonly replicas: readonly ReplicaAnswer[];
  readonly names: ReplicaNames;
}

/** The cluster check of a node inside a program. It asks over the peer connections. */
export class PeerCheck {
  readonly #node: EmbeddedNode;

  constructor(node: EmbeddedNode) {
    this.#node = node;
  }

  async observe(timeoutMs: number): Promise<Observation> {
    const { ids, isPresent } = this.#members();
    const ask = (server: Server) => this.#ask(server, ids.get(server)!, timeoutMs / 2);
    const { list, ...rest } = await observeWith([...ids.keys()], ask, timeoutMs);
    // Of these, the ones that are still heard have a blocked event loop.
    const relayed = rest.answers.flatMap(({ id, view }) =>
      view || !this.#wouldAnswer(id) ? [] : { node: id! },
    );
    return { ...rest, relayed, list: list && { ...list, members: list.members.filter(isPresent) } };
  }

  /**
   * A standalone node answers only if its program has a handler. The releases that do not know the
   * question do not report on their links either.
   */
  #wouldAnswer(id: number | undefined): boolean {
    if (this.#node.product !== 'app') return false;
    const { peers = [] } = this.#node.defaultGroup.report().status ?? {};
    return peers.some(({ nodeId, link }) => serverIdOf(nodeId) === id && link !== undefined);
  }

  /** Asks each member once. */
  async survey(question: ViewQuestion, timeoutMs: number): Promise<ReplicaSurvey> {
    const replicas = await Promise.all(
      Array.from(this.#members().ids, async ([server, nodeId]) => {
        const node = serverIdOf(nodeId);
        const answer = await this.#node.views.ask(nodeId, question, timeoutMs);
        this.#node.names?.remember(node, server, answer?.name);
        return { node, address: nameOf(server), answer };
      }),
    );
    return { replicas, names: this.#node.names?.labels(replicas.map(({ node }) => node)) ?? {} };
  }

  /** Leaves out the members that have stopped gracefully and are not needed. */
  #members() {
    const { members, leaving, status } = this.#node.defaultGroup.report();
    const left = status?.members?.members.filter((it) => hasLeft(it, status)) ?? [];
    const isPresent = ({ id }: { readonly id: number }): boolean =>
      !left.some((it) => it.id === id);
    // By object, not by address: a new member may have the address of one that has crashed.
    const ids = new Map<Server, NodeId>(
      [...members, ...leaving].filter(isPresent).map(({ id, host, port }) => [{ host, port }, id]),
    );
    return { ids, isPresent };
  }

  async assess(observation: Observation): Promise<Assessment> {
    const { answers } = observation;
    const names = this.#namesAmong(answers);
    const voice = new Voice('embedded', names);
    const ofCluster = await healthIn(observation, voice);
    const health = this.#node.amend?.(ofCluster) ?? ofCluster;
    const ofProduct = (this.#node.notes?.() ?? []).map((note) => voice.quote(note));
    const notes = [...(health.notes ?? []), ...ofProduct];
    // The advice on zones names a server's commands.
    const changed = { placement: null, ...(notes.length > 0 && { notes }) };
    return { health: { ...health, ...changed }, answers, names };
  }

  /** Assesses one named group as if it were the cluster. Undefined if there is no such group. */
  async assessGroup(observation: Observation, name: string): Promise<Assessment | undefined> {
    const names = this.#namesAmong(observation.answers);
    const isWanted = (group: { readonly name: string }): boolean => group.name === name;
    const voice = new Voice('embedded', names);
    const cluster = await healthIn(observation, voice);
    const group = cluster.groups?.find(isWanted);
    if (group === undefined) return undefined;
    const health = healthOfGroup(cluster, group, voice);
    const nodes = health.nodes.map((member) => {
      const clients = cluster.nodes.find(({ node }) => node === member.node)?.clients ?? null;
      return { ...member, clients, phase: group.isMoving ? member.phase : ('member' as const) };
    });
    const answers = observation.answers.flatMap(({ view, ...answer }) => {
      const applied = answer.groups?.find(isWanted)?.replica?.applied;
      return view && applied !== undefined ? { ...answer, view: { ...view, applied } } : [];
    });
    return { health: { ...health, nodes }, answers, names };
  }

  async #ask(server: Server, nodeId: NodeId, timeoutMs: number): Promise<ServerAnswer> {
    const id = serverIdOf(nodeId);
    const askedMs = realTime.nowMs();
    const answer = await this.#node.views.ask(nodeId, {}, timeoutMs);
    this.#node.names?.remember(id, server, answer?.name);
    if (answer === undefined) return { ...silentAnswer(server), id, failure: NO_ANSWER };
    const { view, version, groups } = answer;
    const answerMs = realTime.nowMs() - askedMs;
    return { ...answerFromView(server, view), groups, version, answerMs };
  }

  #namesAmong(answers: readonly ServerAnswer[]): ReplicaNames | undefined {
    return this.#node.names?.labels(answers.map(({ id }) => id));
  }
}
