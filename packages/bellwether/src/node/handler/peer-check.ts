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

/** Former members keep their names for the list of failovers. */
const NAMES_MAX = 256;
const NAME_LENGTH_MAX = 100;

interface Known {
  readonly server: Server;
  /** Undefined if it has never answered, or runs an earlier release. */
  readonly name: string | undefined;
}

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
  /** By server id, the most recently asked last. */
  readonly #names = new Map<number, Known>();

  constructor(node: EmbeddedNode) {
    this.#node = node;
  }

  async observe(timeoutMs: number): Promise<Observation> {
    const { ids, isPresent } = this.#members();
    const ask = (server: Server) => this.#ask(server, ids.get(server)!, timeoutMs / 2);
    const { list, ...rest } = await observeWith([...ids.keys()], ask, timeoutMs);
    return { ...rest, list: list && { ...list, members: list.members.filter(isPresent) } };
  }

  /** Asks each member once. */
  async survey(question: ViewQuestion, timeoutMs: number): Promise<ReplicaSurvey> {
    const replicas = await Promise.all(
      Array.from(this.#members().ids, async ([server, nodeId]) => {
        const node = serverIdOf(nodeId);
        const answer = await this.#node.views.ask(nodeId, question, timeoutMs);
        this.#remember(node, server, answer?.name);
        return { node, address: nameOf(server), answer };
      }),
    );
    return { replicas, names: this.#namesAmong(replicas.map(({ node }) => ({ id: node }))) ?? {} };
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
    const health = await healthIn(observation, voice);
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
    this.#remember(id, server, answer?.name);
    if (answer === undefined) return { ...silentAnswer(server), id, failure: NO_ANSWER };
    const { view, version, groups } = answer;
    const answerMs = realTime.nowMs() - askedMs;
    return { ...answerFromView(server, view), groups, version, answerMs };
  }

  #remember(id: number, server: Server, name = this.#names.get(id)?.name): void {
    this.#names.delete(id);
    this.#names.set(id, { server, name: name?.slice(0, NAME_LENGTH_MAX) });
    if (this.#names.size > NAMES_MAX) this.#names.delete(this.#names.keys().next().value!);
  }

  #namesAmong(answers: readonly Pick<ServerAnswer, 'id'>[]): ReplicaNames | undefined {
    if (this.#node.product !== 'app') return undefined;
    const members = answers.flatMap(({ id }) => this.#names.get(id!) ?? []);
    return Object.fromEntries([...this.#names].map(([id, it]) => [id, labelOf(it, members)]));
  }
}

/** Replicas on one machine have the same name by default. */
function labelOf(replica: Known, members: readonly Known[]): string {
  const { name, server } = replica;
  if (name === undefined) return nameOf(server);
  const alike = members.filter((it) => it.name === name && nameOf(it.server) !== nameOf(server));
  if (alike.length === 0) return name;
  const isOneHost = alike.every((it) => it.server.host === server.host);
  return isOneHost ? `${name}:${server.port}` : `${name} (${nameOf(server)})`;
}
