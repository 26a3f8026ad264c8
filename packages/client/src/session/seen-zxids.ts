import { SpecialXid, type ReplyHeader } from '@bellwether/protocol';

/** The client's position in the servers' history, across all its sessions. */
export class SeenZxids {
  /** The highest zxid seen. A server that is behind it must not serve this client. */
  newest = 0;
  /** All watch events up to this zxid have arrived. Invariant: notified <= newest. */
  notified = 0;
  /** Number of unanswered requests that restore watches; undefined until they are sent. */
  #restoresPending: number | undefined;

  /** Resets the position after the servers' history has diverged. */
  forget(): void {
    this.newest = 0;
    this.notified = 0;
  }

  /** True while replies to the watch restoration are outstanding. */
  get isRestoring(): boolean {
    return (this.#restoresPending ?? 0) > 0;
  }

  onDisconnected(): void {
    this.#restoresPending = undefined;
  }

  /** @param count number of requests that restore watches on this connection */
  onRestoring(count: number): void {
    this.#restoresPending = count;
  }

  onReply({ xid, zxid }: ReplyHeader): void {
    this.newest = Math.max(this.newest, zxid);
    // Several events can share a zxid, and the connection can break between them.
    if (xid === SpecialXid.event || this.#restoresPending !== 0) return;
    this.notified = Math.max(this.notified, zxid);
  }

  /** Handles one restore reply. Returns true once all watches are restored. */
  onRestored(header: ReplyHeader): boolean {
    if (this.#restoresPending !== undefined) this.#restoresPending--;
    this.onReply(header);
    return this.#restoresPending === 0;
  }
}
