/* The dashboard's lists of an application's maps and their entries. */
import { APPS_PATH, decodeName, encodeName } from '../../objects/app-znodes.ts';
import type { Questions } from '../../node/dashboard/questions.ts';
import {
  childPath,
  type Page,
  pageQueryIn,
  shortText,
  TreeReader,
} from '../../zookeeper/recipes/tree-reader.ts';
import { runPaced } from '../../zookeeper/reports/pacing.ts';
import type { ZookeeperServer } from '../../zookeeper/zookeeper-server.ts';
import { EXPIRY } from '../../objects/data/map-entry.ts';

interface Named {
  /** A map's name, or an entry's key. */
  readonly name: string;
  readonly path: string;
}

export interface MapRow extends Named {
  /** Includes the expired entries that have not been deleted yet. */
  readonly entries: number;
}

/** Times are in ms since 1970. */
export interface MapEntryRow extends Named {
  /** The start of its JSON. */
  readonly value: string;
  readonly changedMs: number;
  readonly expiresMs: number | null;
}

export interface MapsPage<Row> extends Page<Row> {
  readonly atMs: number;
  /** The name of the map whose entries these are. */
  readonly map?: string;
}

/** Holds more characters than a table shows. */
const VALUE_BYTES_READ = 1_024;
/** The latest time that a Date can hold. */
const TIME_MS_MAX = 8.64e15;

type Znode = NonNullable<ReturnType<TreeReader['znode']>>;

/** The `path` of `map-entries` is that of a map's znode, relative to the folder of all maps. */
export function mapQuestions(server: ZookeeperServer, app: string): Questions {
  const folder = `${APPS_PATH}/${encodeName(app)}/maps`;
  const readerAt = (path: string, query: URLSearchParams): TreeReader =>
    new TreeReader(server.coordinator, [], { ...pageQueryIn(query), path });
  return {
    maps: async ({ query }): Promise<MapsPage<MapRow>> => ({
      ...(await list(readerAt(folder, query), (znode) => ({ entries: znode.numChildren }))),
      atMs: server.options.wallMs(),
    }),
    'map-entries': async ({ query }): Promise<MapsPage<MapEntryRow>> => {
      const path = folder + pageQueryIn(query).path;
      const page = await list(readerAt(path, query), entryOf);
      return { ...page, atMs: server.options.wallMs(), map: nameAt(path) };
    },
  };
}

const nameAt = (path: string): string => decodeName(path.slice(path.lastIndexOf('/') + 1));

function list<Fields>(
  reader: TreeReader,
  fieldsOf: (znode: Znode) => Fields,
): Promise<Page<Named & Fields>> {
  const parent = reader.query.path;
  function* paths() {
    for (const name of reader.children(parent)) yield childPath(parent, name);
  }
  function* read(path: string) {
    yield;
    const znode = reader.znode(path);
    return znode && ([{ name: nameAt(path), path, ...fieldsOf(znode) }, 1] as const);
  }
  return runPaced(reader.page(paths(), read, nameAt));
}

function entryOf({ data, mtime }: Znode): Omit<MapEntryRow, keyof Named> {
  const text = new TextDecoder().decode(data?.subarray(0, VALUE_BYTES_READ));
  const [prefix = '', expiresMs] = EXPIRY.exec(text) ?? [];
  return {
    value: shortText(text.slice(prefix.length))!,
    changedMs: mtime,
    expiresMs: Number(expiresMs) <= TIME_MS_MAX ? Number(expiresMs) : null,
  };
}
