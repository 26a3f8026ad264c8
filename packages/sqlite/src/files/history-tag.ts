/*
 * A backup has no table of ours, so the tag of its history is the change counter in its header. SQLite
 * only compares that number with its copy, "version-valid-for". A write to the file changes the tag.
 */
import { headOf, OWN_CALLS } from '@bellwether/cluster/internal';

const COUNTER_AT = 24;
const VALID_FOR_AT = 92;
const TAG_BYTES = 4;
/** Tells a tag from the counter of an ordinary database. */
const IS_TAG = 0x80;

/** The database must be closed. */
export async function writeTag(file: string, tag: string, files = OWN_CALLS): Promise<void> {
  const bytes = Buffer.from(tag, 'hex');
  bytes.writeUInt8(bytes.readUInt8() | IS_TAG);
  const [fd] = await files.call('open', file, 'r+');
  try {
    for (const at of [COUNTER_AT, VALID_FOR_AT])
      await files.call('write', fd, bytes, 0, TAG_BYTES, at);
    await files.call('fsync', fd);
  } finally {
    await files.call('close', fd);
  }
}

export async function readTag(file: string, files = OWN_CALLS): Promise<string | undefined> {
  const tag = (await headOf(files, file, COUNTER_AT + TAG_BYTES)).subarray(COUNTER_AT);
  return (tag[0] ?? 0) >= IS_TAG ? tag.toString('hex') : undefined;
}
