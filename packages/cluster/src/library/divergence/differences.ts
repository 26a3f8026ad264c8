import type { LogIndex, NodeId } from '@bellwether/raft';
import type { Difference } from '../../service/comparison-file.ts';
import { EMBEDDING_LIMITS } from '../../shared/embedding/limits.ts';
import { type OwnFinding, trim } from '../embedding/replica-comparison.ts';
import type { Notice, PartHashes } from './peer-notices.ts';

interface Peer {
  readonly parts: Map<LogIndex, PartHashes>;
  engine?: string | undefined;
  difference?: Difference | undefined;
  /** The pass in which all parts so far were equal. */
  run?: { readonly index: LogIndex; readonly pass: number; steps: number } | undefined;
  copiedIndex: LogIndex;
  /** The start of the last pass that found the whole states equal. */
  equalIndex: LogIndex;
  /** All writes up to here had the same outcomes. */
  sameOutcomesIndex: LogIndex;
}

/** Tracks how this replica differs from each peer, until a copy or a whole pass ends that. */
export class Differences {
  readonly #engine: string;
  readonly #peers = new Map<NodeId, Peer>();
  #isUnresolved: boolean;

  constructor(stored: readonly Difference[], engine = '') {
    this.#engine = engine;
    this.#isUnresolved = stored.length > 0;
    for (const difference of stored) this.#peer(difference.peer).difference = difference;
  }

  /** Empty unless `markUnresolved` was called, because a majority repairs most differences. */
  get unresolved(): readonly Difference[] {
    return this.#isUnresolved ? this.#all : [];
  }

  markUnresolved(): void {
    this.#isUnresolved = this.#all.length > 0;
  }

  with(id: NodeId): Readonly<Pick<Peer, 'difference' | 'equalIndex' | 'sameOutcomesIndex'>> {
    return this.#peer(id);
  }

  onNotice(id: NodeId, { parts, engine, copiedIndex }: Notice): void {
    const peer = Object.assign(this.#peer(id), { engine, copiedIndex });
    for (const part of parts) trim(peer.parts.set(part[0], part));
    this.end(id, copiedIndex);
  }

  onCompared(id: NodeId, own: OwnFinding, hash: number): void {
    const peer = this.#peer(id);
    const theirs = peer.parts.get(own.index);
    peer.parts.delete(own.index);
    if (own.index <= peer.copiedIndex) return;
    if (theirs !== undefined && theirs[2] === own.part?.outcomes)
      peer.sameOutcomesIndex = own.index;
    if (own.hash === hash) this.#onEqual(id, own);
    else this.#onDifferent(id, own, theirs);
  }

  /** Forgets a difference that was first seen at or before `index`. */
  end(id: NodeId, index: LogIndex = Infinity): void {
    const peer = this.#peer(id);
    if (peer.difference === undefined || peer.difference.index > index) return;
    peer.difference = undefined;
    this.#isUnresolved &&= this.#all.length > 0;
  }

  keepOnly(peers: readonly NodeId[]): void {
    for (const id of this.#peers.keys()) if (!peers.includes(id)) this.#peers.delete(id);
    this.#isUnresolved &&= this.#all.length > 0;
  }

  get #all(): readonly Difference[] {
    return [...this.#peers.values()].flatMap(({ difference }) => difference ?? []);
  }

  #onEqual(id: NodeId, { index, kind, part }: OwnFinding): void {
    const peer = this.#peer(id);
    if (kind === 'state') return this.end(id, index);
    if (part?.place === undefined) return;
    const { pass, step, isLast } = part.place;
    if (step === 0) peer.run = { index, pass, steps: 0 };
    if (peer.run?.pass !== pass || peer.run.steps !== step) return;
    peer.run.steps += 1;
    if (!isLast) return;
    peer.equalIndex = peer.run.index;
    this.end(id, peer.equalIndex);
  }

  #onDifferent(id: NodeId, { index, part }: OwnFinding, theirs: PartHashes | undefined): void {
    const peer = this.#peer(id);
    const known = peer.difference ?? { peer: id, index, subjects: [] };
    // An earlier release sends one hash, which differs in every part once an outcome has.
    const isSubject = theirs ? theirs[1] !== part?.contents : peer.difference === undefined;
    const subjects = new Set([...known.subjects, ...(part && isSubject ? [part.subject] : [])]);
    const outcomes = { own: this.#engine, theirs: peer.engine ?? '' };
    peer.run = undefined;
    peer.difference = {
      ...(part && theirs && theirs[2] !== part.outcomes && { outcomes }),
      ...known,
      subjects: [...subjects].slice(0, EMBEDDING_LIMITS.subjectsMax),
    };
  }

  #peer(id: NodeId): Peer {
    let peer = this.#peers.get(id);
    if (peer !== undefined) return peer;
    peer = { parts: new Map(), copiedIndex: 0, equalIndex: 0, sameOutcomesIndex: 0 };
    this.#peers.set(id, peer);
    return peer;
  }
}
