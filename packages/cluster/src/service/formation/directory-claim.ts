/*
 * A claim reserves a directory before its node starts and takes the storage lock.
 *
 * On Linux it is an abstract socket that is named after the directory's inode. Unlike a lock file,
 * that also excludes the replicas of containers that share a network and a volume, but cannot see
 * each other's processes. Where there is no such socket, it is a lock file.
 */
import { once } from 'node:events';
import { closeSync, fstatSync, openSync } from 'node:fs';
import { createServer } from 'node:net';
import { lockFile, StorageError } from '@bellwether/storage';

/** Ends a claim. May be called again. */
export type Release = () => void;

/** Some versions of Node.js pad a shorter name, and others do not. */
const SOCKET_NAME_BYTES = 108;

/**
 * @param purpose claims for different purposes do not exclude each other
 * @returns undefined if another replica has the claim
 * @throws system errors
 */
export async function tryClaim(
  directory: string,
  purpose: 'replica' | 'layout',
): Promise<Release | undefined> {
  try {
    if (process.platform === 'linux') return await bindSocket(directory, purpose);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
  }
  try {
    return lockFile(`${directory}/.${purpose}.lock`);
  } catch (error) {
    if (error instanceof StorageError && error.code === 'locked') return undefined;
    throw error;
  }
}

async function bindSocket(directory: string, purpose: string): Promise<Release> {
  // While it is open, no other directory can get the inode.
  const descriptor = openSync(directory, 'r');
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    const { dev, ino } = fstatSync(descriptor, { bigint: true });
    const path = `\0bellwether-${purpose}-${dev}-${ino}`.padEnd(SOCKET_NAME_BYTES, '.');
    // Exclusive, because the workers of `node:cluster` would otherwise share the socket.
    await once(server.listen({ path, exclusive: true }), 'listening');
  } catch (error) {
    closeSync(descriptor);
    throw error;
  }
  server.on('error', () => undefined);
  return () => {
    if (!server.listening) return;
    server.close();
    closeSync(descriptor);
  };
}
