/*
 * Requests that manage a connection's watches. They do not read the tree, so they need no
 * permission. A client receives no events for a znode that it may not read.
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

/** Missed events are sent before the reply, each as its own frame in the same output. */
export const setWatches = operation({
  name: 'SETW',
  mayWatch: 'always',
  run: (coordinator, connection, reader) => {
    coordinator.setWatches(readSetWatchesRequest(reader), connection);
    return ErrorCode.ok;
  },
  write: writeNothing,
});

/** Like `setWatches`, with persistent watches too. */
export const setWatches2 = operation({
  name: 'STW2',
  mayWatch: 'always',
  run: (coordinator, connection, reader) => {
    coordinator.setWatches(readSetWatches2Request(reader), connection);
    return ErrorCode.ok;
  },
  write: writeNothing,
});

/** These replies have no body. */
function writeNothing(): void {}

function errorOf(wasThere: boolean | undefined, type: number): ErrorCode {
  if (wasThere === undefined) throw new ProtocolError('badOperation', `a watch of type ${type}`);
  return wasThere ? ErrorCode.ok : ErrorCode.noWatcher;
}

function knownMode(mode: number): AddWatchMode {
  if (mode === AddWatchMode.persistent || mode === AddWatchMode.persistentRecursive) return mode;
  throw new ProtocolError('badOperation', `a watch of mode ${mode}`);
}
