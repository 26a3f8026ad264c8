import { existsSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { PRIVATE_FILE, RealFileSystem } from '@bellwether/storage';
import { z } from 'zod';
import { isHost, PORT_MAX } from '../../common/addresses.ts';
import { nodeIdOf, serverIdOf } from '../../common/server-id.ts';
import { readSettingsFile } from '../../common/settings-file.ts';
import type { InitialMembership } from './bootstrap.ts';

/*
 * The initial members are not in the log, so every start needs the list from the first start. This
 * file in the data directory keeps it, in the format of the settings `join` and `peers`. `name`
 * is the discovery name that they were found under; older releases omit it.
 */
const FILE = 'discovered.json';
const port = z.int().min(1).max(PORT_MAX);
const peerSchema = z.object({
  id: z.int().min(0).transform(nodeIdOf),
  role: z.enum(['voter', 'learner']).default('voter'),
  host: z.string().refine(isHost),
  port,
  clientPort: port.optional(),
});
const fileSchema = z.object({
  join: z.boolean(),
  peers: z.array(peerSchema).min(1),
  name: z.string().optional(),
});

/**
 * Undefined before the first start.
 *
 * @throws Error when the file is damaged
 */
export function readInitialMembership(
  dataDir: string,
): (InitialMembership & { readonly name?: string }) | undefined {
  const path = join(dataDir, FILE);
  if (!existsSync(path)) return undefined;
  const text = readSettingsFile(path);
  try {
    const kept = fileSchema.parse(JSON.parse(text));
    const members = kept.peers.map((peer) => ({ ...peer, clientPort: peer.clientPort }));
    return {
      start: kept.join ? 'joins' : 'founds',
      members,
      ...(kept.name && { name: kept.name }),
    };
  } catch (cause) {
    const advice = 'delete it while other members run, and the node asks them again';
    throw new Error(`${path} is damaged: ${advice}`, { cause });
  }
}

/** Durable when it returns; a crash leaves the whole file or none. */
export function writeInitialMembership(
  dataDir: string,
  { start, members }: InitialMembership,
  name?: string,
): void {
  const path = join(dataDir, FILE);
  const peers = members.map((member) => ({ ...member, id: serverIdOf(member.id) }));
  const text = JSON.stringify({ join: start === 'joins', peers, name }, undefined, 2);
  const files = new RealFileSystem();
  files.makeDirectory(dataDir);
  writeFileSync(`${path}.tmp`, `${text}\n`, { ...PRIVATE_FILE, flush: true });
  files.rename(`${path}.tmp`, path);
  files.syncDirectory(dataDir);
}
