import { chmodSync, existsSync, mkdtempSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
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

/** @param what the feature of Linux that a test uses */
export function whyNoLinux(what: string): string | undefined {
  return process.platform === 'linux' ? undefined : `only Linux has ${what}`;
}

/** @param what the feature that a test uses, and that Windows lacks */
export function whyNoPosix(what: string): string | undefined {
  return process.platform === 'win32' ? `Windows has no ${what}` : undefined;
}

export function whyNoShell(): string | undefined {
  return whyNoPosix('POSIX shell') ?? (isInstalled('sh') ? undefined : 'no sh in the PATH');
}

/** Windows allows them only to administrators and in developer mode. */
export function whyNoSymlinks(): string | undefined {
  return inTemporaryDirectory((directory) => {
    try {
      symlinkSync('target', join(directory, 'link'));
      return undefined;
    } catch (error) {
      return `symbolic links cannot be created: ${(error as NodeJS.ErrnoException).code}`;
    }
  });
}

export function whyNoFileModes(): string | undefined {
  return inTemporaryDirectory((directory) => {
    chmodSync(directory, 0o750);
    const isKept = (statSync(directory).mode & 0o777) === 0o750;
    return isKept ? undefined : 'the file system has no POSIX file modes';
  });
}

function inTemporaryDirectory<Result>(use: (directory: string) => Result): Result {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-requirement-'));
  try {
    return use(directory);
  } finally {
    rmSync(directory, { recursive: true });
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
