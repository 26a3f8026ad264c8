/*
 * The secret of discovery 'local', one for each user of a machine. Its file, version 1:
 *
 *     {"version":1,"secret":"<64 hexadecimal digits>"}
 *
 * It is written under another name and then linked, so it is never seen incomplete, and of several
 * processes that create it at once, all read that of the first.
 */
import { randomBytes } from 'node:crypto';
import {
  closeSync,
  constants,
  fstatSync,
  linkSync,
  lstatSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  type Stats,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir, tmpdir } from 'node:os';
import { isAbsolute, join } from 'node:path';
import { ClusterError } from '../../shared/errors.ts';
import { problemsInSecrets } from '../../shared/transport/shared-secret.ts';
import type { DiscoveryOptions } from './discovery-options.ts';
import { parseDiscovery } from './discovery.ts';

const VERSION = 1;
const FILE = 'secret.json';
const SECRET_BYTES = 32;

/** Adds the user's secret if discovery is 'local', and there is neither a secret nor `tls`. */
export function withLocalSecret<Options extends DiscoveryOptions>(options: Options): Options {
  return needsLocalSecret(options) ? { ...options, secret: localSecret() } : options;
}

export function needsLocalSecret({ discovery, secret, tls }: DiscoveryOptions): boolean {
  if (discovery === undefined || (secret ?? tls) !== undefined) return false;
  const parsed = parseDiscovery(discovery);
  return typeof parsed !== 'string' && parsed.kind === 'local';
}

/**
 * Returns the secret in the first of the directories that has one, or creates it in the first that
 * can be written. A directory of another user is skipped, so that no user can block another.
 *
 * @throws ClusterError BAD_OPTIONS
 */
export function localSecret(directories: readonly string[] = defaultDirectories()): string {
  const existing = directories.find((it) => isOwnDirectory(it) && hasEntry(join(it, FILE)));
  if (existing !== undefined) return read(existing);
  const obstacles: string[] = [];
  for (const directory of directories) {
    try {
      create(directory);
    } catch (error) {
      obstacles.push((error as Error).message);
      continue;
    }
    return read(directory);
  }
  throw refusal(`cannot store its secret (${obstacles.join('; ')})`);
}

/** XDG_STATE_HOME is ignored, because a service and a shell rarely agree on it. */
function defaultDirectories(): readonly string[] {
  const home = ownHome();
  const shared = [tmpdir(), ...(process.platform === 'linux' ? ['/dev/shm'] : [])];
  return [
    ...(home === undefined ? [] : [join(home, '.local', 'state', 'bellwether-local')]),
    ...shared.map((it) => join(it, `bellwether-local-${process.geteuid?.() ?? 'user'}`)),
  ];
}

/** A service's user may have no home, and `sudo` may leave HOME at that of its caller. */
function ownHome(): string | undefined {
  try {
    const home = homedir();
    return isAbsolute(home) && isOwn(statSync(home)) ? home : undefined;
  } catch {
    return undefined;
  }
}

/** Windows has neither owners nor modes here, and keeps a user's profile private. */
const hasOwners = (): boolean => process.geteuid !== undefined;
const isOwn = ({ uid }: Stats): boolean => !hasOwners() || uid === process.geteuid!();

function entryAt(path: string): Stats | undefined {
  try {
    return lstatSync(path);
  } catch {
    return undefined;
  }
}

const hasEntry = (path: string): boolean => entryAt(path) !== undefined;

function isOwnDirectory(path: string): boolean {
  const entry = entryAt(path);
  return entry !== undefined && entry.isDirectory() && isOwn(entry);
}

/** @throws the reason why this directory cannot hold the file */
function create(directory: string): void {
  mkdirSync(directory, { recursive: true, mode: 0o700 });
  if (!isOwnDirectory(directory)) throw new Error(`${directory} is not a directory of this user`);
  const draft = join(directory, `${randomBytes(8).toString('hex')}.tmp`);
  const text = JSON.stringify({
    version: VERSION,
    secret: randomBytes(SECRET_BYTES).toString('hex'),
  });
  try {
    writeFileSync(draft, `${text}\n`, { flag: 'wx', mode: 0o600, flush: true });
    linkSync(draft, join(directory, FILE));
  } catch (error) {
    if (!hasEntry(join(directory, FILE))) throw error;
  } finally {
    rmSync(draft, { force: true });
  }
}

function read(directory: string): string {
  const path = join(directory, FILE);
  try {
    if (hasOwners() && (lstatSync(directory).mode & 0o022) !== 0) {
      throw new Error('other users can write to its directory, which must have mode 0700');
    }
    return parse(readPrivateFile(path));
  } catch (error) {
    const remedy = 'Stop the replicas that use it, and delete its directory';
    throw refusal(`cannot use the secret in ${path}: ${(error as Error).message}. ${remedy}`);
  }
}

/** Checks the open file, so that it cannot be replaced between the check and the read. */
function readPrivateFile(path: string): string {
  const { O_RDONLY, O_NOFOLLOW, O_NONBLOCK } = constants;
  const file = openSync(path, O_RDONLY | O_NOFOLLOW | O_NONBLOCK);
  try {
    const entry = fstatSync(file);
    if (!entry.isFile() || !isOwn(entry)) throw new Error('it is not a file of this user');
    if (hasOwners() && (entry.mode & 0o077) !== 0) throw new Error('other users have access to it');
    return readFileSync(file, 'utf8');
  } finally {
    closeSync(file);
  }
}

/** The errors never quote the text. */
function parse(text: string): string {
  let fields: { readonly version?: unknown; readonly secret?: unknown };
  try {
    fields = Object(JSON.parse(text)) as typeof fields;
  } catch {
    fields = {};
  }
  const { version, secret } = fields;
  if (typeof version === 'number' && version > VERSION) {
    throw new Error(`a later release wrote it, in version ${version}`);
  }
  if (version !== VERSION || problemsInSecrets([secret]).length > 0)
    throw new Error('it is damaged');
  return secret as string;
}

const refusal = (what: string): ClusterError =>
  new ClusterError(
    'BAD_OPTIONS',
    `discovery 'local' ${what}. Alternatively, give all replicas a secret in BELLWETHER_SECRET`,
  );
