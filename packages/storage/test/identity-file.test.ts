import { describe, expect, it } from 'vitest';
import { IDENTITY_FILE, readIdentity, writeIdentity } from '../src/identity-file.ts';
import { MemoryFileSystem } from '../src/memory-file-system.ts';
import { readSmallFile, replaceSmallFile } from '../src/small-file.ts';

const IDENTITY = { id: '2b2992fe009ce24d', origin: 'bootstrap' } as const;
const TEXT = '{"id":"2b2992fe009ce24d","origin":"bootstrap"}\n76a66c89\n';

const emptyDirectory = (): MemoryFileSystem => new MemoryFileSystem(queueMicrotask);

describe('the identity file', () => {
  it('is a line of JSON and its checksum', () => {
    const fileSystem = emptyDirectory();
    writeIdentity(fileSystem, '/data', IDENTITY);
    expect(readSmallFile(fileSystem, '/data', IDENTITY_FILE)).toBe(TEXT);
  });

  it.each([
    ['as written', TEXT, IDENTITY],
    ['with Windows line ends', TEXT.replaceAll('\n', '\r\n'), IDENTITY],
    ['with a changed id', TEXT.replace('2b', '3b'), undefined],
    ['cut off', TEXT.slice(0, 20), undefined],
  ])('is read only if its checksum matches: %s', (_, text, identity) => {
    const fileSystem = emptyDirectory();
    replaceSmallFile(fileSystem, '/data', IDENTITY_FILE, text);
    expect(readIdentity(fileSystem, '/data')).toEqual(identity);
  });
});
