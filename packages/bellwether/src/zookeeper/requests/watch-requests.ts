/*
 * Requests about the watches of a connection. None of them looks at the tree, so they need no
 * permission; whoever may not read a znode is not told of its events.
 */
import type { Watcher } from '@bellwether/coordination';
import {
  AddWatchMode,
  ErrorCode,
  ProtocolError,
  readAddWatchRequest,
  readCheckWatchesRequest,
  readRemoveWatchesRequest,
  readSetWatches2Request,
  readSetWatchesRequest,
  writeAddWatchResponse,
} from '@bellwether/protocol';
import { operation } from './read-operation.ts';

export const addWatch = operation<Watcher>({
  name: 'ADDW',
  mayWatch: 'always',
  run: (coordinator, connection, reader) => {
    const { path, mode } = readAddWatchRequest(reader);
    coordinator.addWatch(knownMode(mode), path, connection);
    return connection;
  },
  write: writeAddWatchResponse,
});

export const checkWatches = operation({
  name: 'CHKW',
  mayWatch: 'never',
  run: ({ watches }, connection, reader) => {
    const { path, type } = readCheckWatchesRequest(reader);
    return errorOf(watches.has(type, path, connection), type);
  },
  write: writeNothing,
});

export const removeWatches = operation({
  name: 'REMW',
  mayWatch: 'never',
  run: ({ watches }, connection, reader) => {
    const { path, type } = readRemoveWatchesRequest(reader);
    return errorOf(watches.remove(type, path, connection), type);
  },
  write: writeNothing,
});

/** What was missed comes first: those events go through the same output, each as its own frame. */
export const setWatches = operation({
  name: 'SETW',
  mayWatch: 'always',
  run: (coordinator, connection, reader) => {
    coordinator.setWatches(readSetWatchesRequest(reader), connection);
    return ErrorCode.ok;
  },
  write: writeNothing,
});

/** As `setWatches`, with watches that stay. */
export const setWatches2 = operation({
  name: 'STW2',
  mayWatch: 'always',
  run: (coordinator, connection, reader) => {
    coordinator.setWatches(readSetWatches2Request(reader), connection);
    return ErrorCode.ok;
  },
  write: writeNothing,
});

/** The replies are a header alone. */
function writeNothing(): void {}

function errorOf(wasThere: boolean | undefined, type: number): ErrorCode {
  if (wasThere === undefined) throw new ProtocolError('badOperation', `a watch of type ${type}`);
  return wasThere ? ErrorCode.ok : ErrorCode.noWatcher;
}

function knownMode(mode: number): AddWatchMode {
  if (mode === AddWatchMode.persistent || mode === AddWatchMode.persistentRecursive) return mode;
  throw new ProtocolError('badOperation', `a watch of mode ${mode}`);
}
