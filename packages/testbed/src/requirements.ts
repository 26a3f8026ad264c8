import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { Network } from './network.ts';

/** The programs that networks need, and their Debian packages. */
const PROGRAMS = { ip: 'iproute2', 'iptables-restore': 'iptables' } as const;

let answer: { readonly reason: string | undefined } | undefined;

/** Returns the reason why networks cannot be created here, or undefined. Tries once to find out. */
export function whyNoNetworks(): string | undefined {
  answer ??= { reason: findReason() };
  return answer.reason;
}

function findReason(): string | undefined {
  if (process.platform !== 'linux') return 'network namespaces require Linux';
  if (process.getuid?.() !== 0) return 'network namespaces require root';
  for (const [program, debian] of Object.entries(PROGRAMS)) {
    if (!isInstalled(program))
      return `${program} is not installed (Debian: apt-get install ${debian})`;
  }
  try {
    Network.create(1).destroy();
    return undefined;
  } catch (error) {
    return `this machine does not allow network namespaces: ${(error as Error).message}`;
  }
}

/** Returns true if a program is in the PATH. */
export function isInstalled(program: string): boolean {
  const directories = (process.env['PATH'] ?? '').split(delimiter);
  return directories.some((directory) => existsSync(join(directory, program)));
}

/** Adds the reason why a test is skipped, if it is, to its title, where the reporter finds it. */
export function titled(title: string, whySkipped: string | undefined): string {
  return whySkipped === undefined ? title : `${title} (skipped: ${whySkipped})`;
}
