import type { Acl } from '@bellwether/protocol';
import type { DigestWords } from './znode-digest.ts';

/** The effect of a request, as opposed to the request itself. */
export type Change =
  | { readonly type: 'createSession'; readonly timeoutMs: number }
  /** `paths` lists the session's ephemerals; undefined before 3.6. */
  | { readonly type: 'closeSession'; readonly paths: readonly string[] | undefined }
  | {
      readonly type: 'create';
      readonly path: string;
      readonly data: Uint8Array | null;
      readonly acls: readonly Acl[];
      readonly kind: 'persistent' | 'ephemeral' | 'container' | 'ttl';
      readonly ttlMs: number;
      /** Children ever created under the parent, including this one; undefined in old files. */
      readonly parentCversion: number | undefined;
    }
  | { readonly type: 'delete'; readonly path: string }
  | {
      readonly type: 'setData';
      readonly path: string;
      readonly data: Uint8Array | null;
      readonly version: number;
    }
  | {
      readonly type: 'setACL';
      readonly path: string;
      readonly acls: readonly Acl[];
      readonly version: number;
    }
  | { readonly type: 'check'; readonly path: string }
  /** A rejected request, which changes nothing but still uses a zxid. */
  | { readonly type: 'error'; readonly code: number }
  | { readonly type: 'multi'; readonly changes: readonly Change[] };

/** One record of a log. Its data is a view that is valid until the next record is read. */
export interface Transaction {
  readonly zxid: number;
  readonly sessionId: bigint;
  readonly cxid: number;
  /** In ms since the Unix epoch. */
  readonly timeMs: number;
  readonly change: Change;
  /**
   * The tree's digest after the transaction; undefined before 3.6, after errors, or if disabled.
   */
  readonly digest: DigestWords | undefined;
}
