const WORDS: Readonly<Record<string, string>> = {
  ENOENT: 'there is no such file or directory',
  EISDIR: 'it is a directory',
  ENOTDIR: 'a part of the path is no directory',
  EEXIST: 'a file is in its place',
  EACCES: 'this user may not do that',
  EPERM: 'this user may not do that',
  ENOSPC: 'no space is left',
  EPIPE: 'the reader has closed the pipe',
  ELOOP: 'its links form a loop',
  EROFS: 'the file system is read-only',
};

/** Why a file could not be read or written, for people. */
export function describeFileError(error: unknown): string {
  if (!(error instanceof Error)) return String(error);
  return WORDS[(error as NodeJS.ErrnoException).code ?? ''] ?? error.message;
}
