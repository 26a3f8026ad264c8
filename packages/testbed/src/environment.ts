import { isInstalled } from './requirements.ts';
import { whyNoCertificates } from './certificate-authority.ts';
import { whyNoMounts } from './small-disk.ts';

/** The ways in which a real deployment differs from a checkout on loopback. */
export const TRAITS = {
  names: 'peers are host names, and the name server is slow and sometimes fails',
  tls: 'TLS, with certificates of an intermediate CA',
  group: 'a named group',
  slowFlushes: 'flushes take 1 to 10 ms, sometimes far longer',
  installed: 'the node is the packed and installed package',
  unprivileged: 'the node does not run as root',
  mountPoint: 'the data directory is a mount point with lost+found',
  snapshots: 'snapshots are frequent',
} as const;

export type Trait = keyof typeof TRAITS;
export type Environment = Readonly<Record<Trait, boolean>>;

export const TRAIT_NAMES = Object.keys(TRAITS) as readonly Trait[];

/** @param has called once for each trait, always in the same order */
export function environmentWith(has: (trait: Trait) => boolean): Environment {
  return Object.fromEntries(TRAIT_NAMES.map((trait) => [trait, has(trait)])) as Environment;
}

export const PRODUCTION = environmentWith(() => true);
export const BARE = environmentWith(() => false);

/** Returns the reason why this machine cannot provide a trait, or undefined. */
export function whyNot(trait: Trait): string | undefined {
  if (trait === 'tls') return whyNoCertificates();
  if (trait === 'mountPoint') return whyNoMounts();
  if (trait !== 'unprivileged' || process.getuid?.() !== 0) return undefined;
  return isInstalled('setpriv') ? undefined : 'setpriv is not installed (Debian: util-linux)';
}

export function describeEnvironment(environment: Environment): string {
  return TRAIT_NAMES.filter((trait) => environment[trait]).join(', ') || 'bare';
}
