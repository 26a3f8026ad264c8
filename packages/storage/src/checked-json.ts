/* Small files of two lines: a JSON value, and the CRC-32 of that line in hexadecimal. */
import { crcOfRange } from './crc.ts';
import type { FileSystem } from './file-system.ts';
import { readSmallFile } from './small-file.ts';

export function checkedJson(value: unknown): string {
  const line = JSON.stringify(value);
  return `${line}\n${checksumOf(line)}\n`;
}

/** Returns undefined if the file is missing or damaged. Ignores what follows the two lines. */
export function readCheckedJson(fileSystem: FileSystem, directory: string, name: string): unknown {
  try {
    const text = readSmallFile(fileSystem, directory, name) ?? '';
    const [line = '', checksum] = text.trim().split(/\r?\n/);
    return checksum === checksumOf(line) ? JSON.parse(line) : undefined;
  } catch {
    return undefined;
  }
}

function checksumOf(line: string): string {
  const bytes = Buffer.from(line, 'utf8');
  return crcOfRange(bytes, 0, bytes.length).toString(16).padStart(8, '0');
}
