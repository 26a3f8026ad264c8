import { kindOf, type KnownOptions } from '@bellwether/basics';
import {
  CreateMode,
  OPEN_ACL,
  TTL_MS_MAX,
  type Acl,
  type CreateRequest,
  type CreateTtlRequest,
} from '@bellwether/protocol';
import { refuse } from '../given.ts';
import type { Chroot } from '../paths.ts';
import { toBytes } from './results.ts';

/** How long a znode lives. */
export type CreateKind =
  /** Until it is deleted. */
  | 'persistent'
  /** As long as the session. It has no children. */
  | 'ephemeral'
  /** Until its last child is gone for a while. Servers from 3.5.3 on. */
  | 'container';

/** What a new znode is. */
export interface ZnodeOptions {
  /** Default: persistent. */
  readonly kind?: CreateKind;
  /**
   * The server appends a number of ten digits that grows with each child. Behind a path that ends with a
   * slash the number is the whole name. Default: false.
   */
  readonly sequential?: boolean;
  /**
   * Persistent only: the znode goes when it was neither changed nor had children for this long;
   * never when it is Infinity.
   * Servers from 3.5.3 on, with `extendedTypesEnabled`.
   */
  readonly ttlMs?: number;
  /** Default: everybody may do everything. */
  readonly acls?: readonly Acl[];
}
export const ZNODE_OPTIONS: KnownOptions<ZnodeOptions> = {
  kind: ['persistent', 'ephemeral', 'container'],
  sequential: 'flag',
  ttlMs: 'time',
  acls: true,
};

/** A znode to be made, as the protocol has it; with a TTL or not. */
export type CreateQuery = CreateRequest | CreateTtlRequest;

/**
 * Throws `badArguments` for a combination that the protocol does not have.
 *
 * @param inside the path as the caller knows it
 */
export function createQuery(
  chroot: Chroot,
  inside: string,
  data: Uint8Array | string | null,
  options: ZnodeOptions,
): CreateQuery {
  const { acls = OPEN_ACL, sequential = false } = options;
  if (acls !== OPEN_ACL) checkAcls(acls);
  const ttlMs = checkTtl(options.ttlMs);
  const path = sequential ? chroot.outsideSequential(inside) : chroot.outside(inside);
  const flags = createFlags(inside, options, ttlMs);
  const query = { path, data: toBytes(data), acls, flags };
  return ttlMs === undefined ? query : { ...query, ttlMs };
}

/** Undefined for one that lives for ever. */
function checkTtl(ttlMs: number | undefined): number | undefined {
  if (ttlMs === undefined || ttlMs === Infinity) return undefined;
  if (ttlMs > 0 && ttlMs <= TTL_MS_MAX) return ttlMs;
  return refuse(
    `ttlMs is ${ttlMs}: it must be above 0 and at most ${TTL_MS_MAX}, 34 years, or Infinity`,
  );
}

/** Throws `badArguments` for what is no list of ACLs: servers would read something else. */
export function checkAcls(acls: readonly Acl[]): void {
  if (!Array.isArray(acls)) refuse(`the ACLs are ${kindOf(acls)}: they must be a list`);
  for (const { perms, scheme, id } of acls) {
    const isAcl = Number.isInteger(perms) && typeof scheme === 'string' && typeof id === 'string';
    if (!isAcl) refuse("an ACL must be like { perms: 31, scheme: 'world', id: 'anyone' }");
  }
}

function createFlags(
  path: string,
  { kind = 'persistent', sequential = false }: ZnodeOptions,
  ttlMs: number | undefined,
): CreateMode {
  if (ttlMs !== undefined && kind !== 'persistent') {
    return refuse(`a ${kind} znode has no TTL`, path);
  }
  if (kind === 'container') {
    return sequential ? refuse('no container is sequential', path) : CreateMode.container;
  }
  if (kind === 'ephemeral')
    return sequential ? CreateMode.ephemeralSequential : CreateMode.ephemeral;
  if (ttlMs === undefined)
    return sequential ? CreateMode.persistentSequential : CreateMode.persistent;
  return sequential ? CreateMode.persistentSequentialWithTtl : CreateMode.persistentWithTtl;
}
