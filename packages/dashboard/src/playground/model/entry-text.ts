import { COMMAND_HEADER_BYTES } from '@bellwether/cluster/internal';
import type { Entry } from '@bellwether/raft';

const decoder = new TextDecoder();

/** Returns an entry's label: the name of a write, or a star for an internal entry. */
export function contentOf({ kind, data }: Entry): string {
  return kind === 'command' ? decoder.decode(data.subarray(COMMAND_HEADER_BYTES)) : '★';
}
