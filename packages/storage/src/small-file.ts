import type { FileSystem } from './file-system.ts';

export const SMALL_FILE_BYTES_MAX = 8192;

/** The first 8 KiB of a text file; undefined when it does not exist. */
export function readSmallFile(
  fileSystem: FileSystem,
  directory: string,
  name: string,
): string | undefined {
  if (!fileSystem.list(directory).includes(name)) return undefined;
  const file = fileSystem.open(`${directory}/${name}`, 'read');
  try {
    const bytes = Buffer.alloc(Math.min(file.size(), SMALL_FILE_BYTES_MAX));
    return bytes.toString('utf8', 0, file.read(bytes, 0));
  } finally {
    file.close();
  }
}

/** Atomic and durable. A crash may leave `log-<name>.tmp`, which the next start removes. */
export function replaceSmallFile(
  fileSystem: FileSystem,
  directory: string,
  name: string,
  text: string,
): void {
  const temporary = `${directory}/log-${name.replaceAll('-', '.')}.tmp`;
  const file = fileSystem.open(temporary, 'create');
  try {
    file.write(Buffer.from(text, 'utf8'), 0);
    file.sync();
  } finally {
    file.close();
  }
  fileSystem.rename(temporary, `${directory}/${name}`);
  fileSystem.syncDirectory(directory);
}
