import { realTime } from '@bellwether/basics';
import { jsonInMessage, jsonMessage, MessageKind } from '../../node/peer-messages.ts';
import type { HeardSign, Sign } from '../../objects/crashes/signs.ts';
import type { SignExchange } from '../process/crash-signs.ts';
import type { EmbeddedServer } from './embedded-server.ts';

/** A heap that runs out blocks the event loop for longer than this. */
const BLOCKED_MS = 300;
/** Twice the longest session timeout, after which a death has been noticed. */
const KEPT_MS = 120_000;
const KEPT_MAX = 256;

/** Exchanges signs through the consensus threads, which need neither an event loop nor a leader. */
export class PeerSigns implements SignExchange {
  readonly #replicaId: string;
  readonly #heard = new Map<string, { readonly sign: Sign; readonly sinceMs: number }>();
  #server: EmbeddedServer | undefined;

  constructor(replicaId: string) {
    this.#replicaId = replicaId;
  }

  /** Call it for each server, once that has started. */
  attach(server: EmbeddedServer): void {
    this.#server = server;
    server.replica.messages.on(MessageKind.crashSign, (_, message) => this.#onMessage(message));
    server.consensus.notifyOfBlocks({
      afterMs: BLOCKED_MS,
      blocked: this.#encode('blocked'),
      recovered: this.#encode(undefined),
    });
  }

  sendExit(): void {
    this.#server?.consensus.sendToPeers(this.#encode('exit'));
  }

  heardFrom(replicaId: string): HeardSign | undefined {
    const heard = this.#heard.get(replicaId);
    if (heard === undefined) return undefined;
    const ageMs = realTime.nowMs() - heard.sinceMs;
    return ageMs < KEPT_MS ? { sign: heard.sign, ageMs } : undefined;
  }

  #encode(sign: Sign | undefined): Uint8Array {
    return jsonMessage(MessageKind.crashSign, { id: this.#replicaId, sign });
  }

  #onMessage(message: Buffer): void {
    const { id, sign } = Object(jsonInMessage(message)) as Record<string, unknown>;
    if (typeof id !== 'string') return;
    const known = this.heardFrom(id)?.sign;
    if (known === 'exit' || known === sign) return;
    this.#heard.delete(id);
    if (sign !== 'exit' && sign !== 'blocked') return;
    this.#heard.set(id, { sign, sinceMs: realTime.nowMs() });
    if (this.#heard.size > KEPT_MAX) this.#heard.delete(this.#heard.keys().next().value!);
  }
}
