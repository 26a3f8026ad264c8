import {
  OpCode,
  SpecialXid,
  writeSetWatches2Request,
  writeSetWatchesRequest,
  type JuteWriter,
} from '@bellwether/protocol';
import {
  PERSISTENT_KINDS,
  ONE_SHOT_KINDS,
  type WatchKind,
  type WatchRegistry,
} from './registry.ts';

type Lists = Record<WatchKind, string[]>;

/**
 * Writes size-limited requests that restore all watches on a new connection. Returns the number of
 * requests.
 *
 * @param relativeZxid the last zxid whose events arrived; the server reports later changes
 * @param bytesMax maximum request size, exceeded only by a single longer path
 */
export function writeRestore(
  writer: JuteWriter,
  registry: WatchRegistry,
  relativeZxid: number,
  bytesMax: number,
): number {
  let count = 0;
  for (const lists of split(registry, bytesMax)) {
    const start = writer.beginFrame();
    const hasPersistent = PERSISTENT_KINDS.some((kind) => lists[kind].length > 0);
    writer.writeInt(SpecialXid.setWatches);
    // Servers before 3.6 support only setWatches, and have no persistent watches.
    writer.writeInt(hasPersistent ? OpCode.setWatches2 : OpCode.setWatches);
    const oneShot = {
      relativeZxid,
      dataWatches: lists.data,
      existWatches: lists.exists,
      childWatches: lists.children,
    };
    if (hasPersistent) {
      const persistentWatches = lists.persistent;
      const persistentRecursiveWatches = lists.recursive;
      const persistent = { persistentWatches, persistentRecursiveWatches };
      writeSetWatches2Request(writer, { ...oneShot, ...persistent });
    } else {
      writeSetWatchesRequest(writer, oneShot);
    }
    writer.endFrame(start);
    count++;
  }
  return count;
}

function* split(registry: WatchRegistry, bytesMax: number): Iterable<Lists> {
  let lists = empty();
  let bytes = 0;
  for (const kind of [...ONE_SHOT_KINDS, ...PERSISTENT_KINDS]) {
    for (const path of registry.paths(kind)) {
      // At most three bytes per UTF-16 unit, plus the length prefix.
      const size = 4 + path.length * 3;
      if (bytes > 0 && bytes + size > bytesMax) {
        yield lists;
        lists = empty();
        bytes = 0;
      }
      lists[kind].push(path);
      bytes += size;
    }
  }
  if (bytes > 0) yield lists;
}

function empty(): Lists {
  return { data: [], exists: [], children: [], persistent: [], recursive: [] };
}
