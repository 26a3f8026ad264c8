import { statusOf, type ConsensusDriver } from '@bellwether/cluster/testing';
import type { LogIndex, NodeId } from '@bellwether/raft';
import type { SimulatedService } from '../application.ts';
import type { AppliedEntry, Observer, ProcessId } from '../node/observer.ts';
import { Violation } from './violation.ts';

/**
 * Two histories never mix: a process keeps its cluster identity, a command is applied under only
 * one identity, and nodes with the same identity have the same state at each index.
 */
export class OneHistory implements Partial<Observer> {
  readonly #drivers = new Map<NodeId, ConsensusDriver>();
  readonly #identities = new Map<NodeId, string>();
  /** By the command's unique text. */
  readonly #commands = new Map<string, string>();
  /** The identity on each disk when its node last ran. */
  readonly #held = new Map<NodeId, string | undefined>();
  /** By identity and index. */
  readonly #digests = new Map<string, Map<LogIndex, string>>();

  onEnded({ nodeId }: ProcessId): void {
    this.#drivers.delete(nodeId);
    this.#identities.delete(nodeId);
  }

  onEvent({ nodeId }: ProcessId, driver: ConsensusDriver): void {
    this.#drivers.set(nodeId, driver);
    const id = driver.history.identity?.id;
    const before = this.#identities.get(nodeId) ?? id;
    if (before !== id) fail(`node ${nodeId} went from history ${before} to ${id}`);
    if (id !== undefined) this.#identities.set(nodeId, id);
    if (this.#held.get(nodeId) === id) return;
    // A leftover first entry may be committed again once no disk holds its history, since the
    // histories cannot mix.
    const isOnNoDisk = id !== undefined && ![...this.#held.values()].includes(id);
    if (isOnNoDisk) this.#digests.set(id, new Map());
    this.#held.set(nodeId, id);
  }

  onApplied({ nodeId }: ProcessId, { kind, payload }: AppliedEntry): void {
    if (kind !== 'command') return;
    const id = this.#identities.get(nodeId);
    const command = Buffer.from(payload).toString('latin1').replace(/\.*$/, '');
    if (id === undefined) fail(`node ${nodeId} applies ${command} without an identity`);
    const first = this.#commands.get(command) ?? id;
    if (first !== id) fail(`node ${nodeId} of history ${id} applies ${command} of ${first}`);
    this.#commands.set(command, id);
  }

  onState({ nodeId }: ProcessId, index: LogIndex, service: SimulatedService): void {
    const id = this.#identities.get(nodeId);
    if (id === undefined) return;
    const digest = service.digest();
    const digests = this.#digests.get(id);
    const first = digests?.get(index) ?? digest;
    if (first !== digest) fail(`node ${nodeId} has a different state at ${index} of history ${id}`);
    digests?.set(index, digest);
  }

  /** Describes a member with a foreign history that a node fails to report, if there is one. */
  get unreported(): string | undefined {
    for (const [nodeId, own] of this.#identities) {
      const { peers, history } = statusOf(this.#drivers.get(nodeId) as ConsensusDriver);
      for (const { nodeId: peer } of peers) {
        const isForeign = (this.#identities.get(peer) ?? own) !== own;
        if (!isForeign || history?.foreign.some((it) => it.nodeId === peer) === true) continue;
        return `node ${nodeId} does not report that node ${peer} holds another history`;
      }
    }
    return undefined;
  }
}

function fail(what: string): never {
  throw new Violation('oneHistory', what);
}
