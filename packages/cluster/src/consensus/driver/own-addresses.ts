import { isEveryInterface } from '@bellwether/basics';
import type { Membership, NodeId } from '@bellwether/raft';
import type { LocalNode } from './local-node.ts';
import { LIMITS } from '../../shared/limits.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import type { PeerAddress } from '../../shared/transport/transport.ts';
import {
  decodeMembers,
  fieldOfContext,
  withFields,
} from '../../shared/membership/members-codec.ts';

const textOf = ({ host, port }: PeerAddress): string => `${host.toLowerCase()}:${port}`;
const keyOf = (address: PeerAddress): string => `${address.id}@${textOf(address)}`;

interface View {
  readonly membership: Membership;
  readonly recorded: readonly PeerAddress[];
  /** The addresses that a leader has found its cluster to have left. */
  readonly abandoned: readonly string[];
  /** True if no member is known to be at its recorded address. */
  readonly hasMoved: boolean;
}

/**
 * Decides which recorded addresses belong to this cluster. One that has moved as a whole cannot tell
 * whether it is a clone, whose source still runs there. So it dials only the configured addresses.
 */
export class OwnAddresses {
  /** This node's configured address, unless that is a wildcard. */
  readonly own: string | undefined;
  readonly #node: Pick<LocalNode, 'id' | 'core'>;
  readonly #onEvent: OnEvent;
  /** From the configuration, and from connected peers. */
  readonly #known: Set<string>;
  #view: View | undefined;
  #hasWarned = false;

  /** @param configured includes this node */
  constructor(
    node: Pick<LocalNode, 'id' | 'core'>,
    configured: readonly PeerAddress[],
    onEvent: OnEvent,
  ) {
    const named = configured.filter(({ host }) => !isEveryInterface(host));
    const own = named.find(({ id }) => id === node.id);
    this.own = own && textOf(own);
    this.#node = node;
    this.#onEvent = onEvent;
    this.#known = new Set(named.map(keyOf));
    // With discovery a node is configured only with itself, and new addresses are normal.
    this.#hasWarned = named.length < 2;
  }

  readonly mayDial = (address: PeerAddress): boolean => {
    const { hasMoved, abandoned } = this.#current;
    if (!hasMoved && abandoned.length === 0) return true;
    const key = keyOf(address);
    return this.#known.has(key) || !(hasMoved || abandoned.includes(key));
  };

  isAsRecorded(node: NodeId, address: string | undefined): boolean {
    return this.#current.recorded.some((it) => it.id === node && textOf(it) === address);
  }

  /** A connected peer has named the address in its own configuration. */
  onPeer(peer: NodeId, address: string | undefined): void {
    if (this.#known.size === 0 || !this.isAsRecorded(peer, address)) return;
    this.#known.add(`${peer}@${address}`);
    this.#view = undefined;
  }

  /**
   * Lists the abandoned addresses in the context of a change. Otherwise the first new address in
   * the membership would make the others look valid again.
   */
  withAbandoned(context: Uint8Array, members: readonly PeerAddress[]): Uint8Array {
    const { recorded, abandoned } = this.#current;
    const before = recorded.map(keyOf);
    const added = members.map(keyOf).filter((key) => !before.includes(key));
    const all = new Set([...abandoned, ...recorded.filter((it) => !this.mayDial(it)).map(keyOf)]);
    const kept = [...all].filter((key) => !added.includes(key) && !this.#known.has(key));
    const list = kept.slice(-Math.max(LIMITS.abandonedAddressesKept, before.length));
    return withFields(context, { abandoned: list.length > 0 ? list : undefined });
  }

  /** Called every `LIMITS.membershipCheckTicks`. */
  check(): void {
    if (this.#hasWarned || !this.#current.hasMoved) return;
    const { recorded } = this.#current;
    if (!recorded.some(({ id }) => id === this.#node.id)) return;
    this.#hasWarned = true;
    const text =
      `the configuration names none of the members' recorded addresses (${recorded.map(textOf).join(', ')}), ` +
      'so this cluster was moved or cloned, and does not dial them';
    this.#onEvent(text, { event: 'clusterMoved' });
  }

  get #current(): View {
    const { membership } = this.#node.core;
    if (this.#view?.membership === membership) return this.#view;
    const { members = [], leaving = [] } = decodeMembers(membership.context) ?? {};
    const recorded = [...members, ...leaving].filter(({ port }) => port > 0);
    const field = fieldOfContext(membership.context, 'abandoned');
    const abandoned = Array.isArray(field) ? field.filter((it) => typeof it === 'string') : [];
    const isComparable = this.#known.size > 0 && recorded.length > 0;
    const hasMoved = isComparable && !recorded.some((it) => this.#known.has(keyOf(it)));
    return (this.#view = { membership, recorded, abandoned, hasMoved });
  }
}
