import { createHash } from 'node:crypto';
import type { Identity } from '@bellwether/protocol';

/** Maps the names of ZooKeeper's digestAlg to those of Node.js. */
const HASHES = {
  SHA1: 'sha1',
  'SHA-256': 'sha256',
  'SHA-384': 'sha384',
  'SHA-512': 'sha512',
  'SHA3-256': 'sha3-256',
  'SHA3-512': 'sha3-512',
} as const;

export type DigestAlgorithm = keyof typeof HASHES;
export const DIGEST_ALGORITHMS = Object.keys(HASHES) as [DigestAlgorithm, ...DigestAlgorithm[]];

/** The hashing of passwords for scheme digest. It must be the same on all nodes. */
export interface DigestConfig {
  /** false: the scheme is disabled. Default: true. */
  readonly enabled?: boolean | undefined;
  readonly algorithm: DigestAlgorithm;
  /** `user:hash` of the super user (ZooKeeper's superDigest), if there is one. */
  readonly superUser: string | undefined;
}

export const DIGEST_DEFAULT: DigestConfig = { algorithm: 'SHA1', superUser: undefined };

/**
 * `user:base64(hash(user:password))`, the id in an ACL of scheme digest. As in ZooKeeper, the bytes
 * are decoded first, so invalid UTF-8 is replaced before hashing.
 */
export function digestId(auth: Uint8Array | string, algorithm: DigestAlgorithm): string {
  const text = Buffer.from(auth).toString('utf8');
  const hash = createHash(HASHES[algorithm]).update(text).digest('base64');
  return `${text.split(':', 1)[0]!}:${hash}`;
}

/** Authentication by user name and password. */
export class DigestScheme {
  readonly #config: DigestConfig;

  constructor(config: DigestConfig) {
    this.#config = config;
  }

  get isEnabled(): boolean {
    return this.#config.enabled !== false;
  }

  /** The identities for these credentials. There is always one, because any password has a hash. */
  identitiesOf(auth: Uint8Array): readonly Identity[] {
    const { algorithm, superUser } = this.#config;
    const id = digestId(auth, algorithm);
    const identity = { scheme: 'digest', id };
    return id === superUser ? [{ scheme: 'super', id: '' }, identity] : [identity];
  }
}
