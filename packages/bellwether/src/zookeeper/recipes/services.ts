import { decodeInstance } from '@bellwether/client/internal';
import { byCodeUnits, FirstItems } from '../../common/first-items.ts';
import { runPaced, type Steps } from '../reports/pacing.ts';
import type { ZookeeperServer } from '../zookeeper-server.ts';
import { type OwnerSession, sessionOf } from './contenders.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { looksLikeInstance, type Survey } from './survey.ts';
import { childPath, shortText, type TreeReader } from './tree-reader.ts';

export interface InstanceRow {
  /** The name of its znode. */
  readonly id: string;
  readonly address: string;
  readonly port: number | null;
  readonly sslPort: number | null;
  /** The address with its ports, for display. */
  readonly endpoint: string;
  /** False if it is registered, but should not receive calls. */
  readonly enabled: boolean;
  /** Null also if the znode has more data than a report includes. */
  readonly payload: unknown;
  /** When its znode was created and last changed, in ms since 1970. */
  readonly registeredMs: number;
  readonly updatedMs: number;
  /** Null for an instance that stays registered without a session. */
  readonly session: Omit<OwnerSession, 'address'> | null;
}

export interface ServiceRow {
  readonly path: string;
  readonly name: string;
  /** By id. */
  readonly instances: readonly InstanceRow[];
  /** The number of further children: past the limit, not readable, or not an instance. */
  readonly unlisted: number;
  /** True if some are past the limit. */
  readonly isCut: boolean;
}

export interface ServicesReport {
  /** By the node's clock, in ms since 1970. */
  readonly atMs: number;
  /** By path. */
  readonly services: readonly ServiceRow[];
  /** The `after` of the next page; null on the last one. */
  readonly next: string | null;
  /** False if the tree has more ephemerals or services than are searched. */
  readonly complete: boolean;
}

/** The default base path of our client's registry. */
const DEFAULT_BASE = '/services';

/** The services in the format of Curator's service discovery, which our client writes too. */
export async function servicesReport(
  server: ZookeeperServer,
  reader: TreeReader,
  survey: Survey,
): Promise<ServicesReport> {
  const { items: services, next } = await runPaced(
    (function* () {
      const paths = yield* findServices(reader, survey);
      return yield* reader.page(paths, (path) => readService(reader, path));
    })(),
  );
  return { atMs: server.options.wallMs(), services, next, complete: survey.complete };
}

/** The surveyed services, and their siblings without ephemerals: those are down, or static. */
function* findServices(reader: TreeReader, survey: Survey): Steps<ReadonlySet<string>> {
  const { path: named } = reader.query;
  const paths = new Set<string>();
  const bases = new Set([DEFAULT_BASE]);
  for (const path of survey.services) {
    paths.add(path);
    // The root's other children are not services.
    if (path.lastIndexOf('/') > 0) bases.add(path.slice(0, path.lastIndexOf('/')));
    yield;
  }
  if (hasInstance(reader, named)) paths.add(named);
  for (const base of new Set([...bases, named])) {
    for (const name of reader.children(base, RECIPE_LIMITS.childrenSearchedMax)) {
      if (paths.size >= RECIPE_LIMITS.surveyedMax) return paths;
      const path = childPath(base, name);
      const isEmpty = bases.has(base) && reader.znode(path)?.numChildren === 0;
      if (!paths.has(path) && (isEmpty || hasInstance(reader, path))) paths.add(path);
      yield;
    }
    yield;
  }
  return paths;
}

/** Judged by one child. */
function hasInstance(reader: TreeReader, path: string): boolean {
  const [name] = reader.children(path, RECIPE_LIMITS.instancesMax);
  const znode = name === undefined ? undefined : reader.znode(childPath(path, name));
  return znode !== undefined && looksLikeInstance(znode);
}

function* readService(reader: TreeReader, path: string): Steps<readonly [ServiceRow, number]> {
  const ids = new FirstItems(RECIPE_LIMITS.instancesMax, byCodeUnits);
  for (const id of reader.children(path)) {
    ids.add(id);
    yield;
  }
  const instances: InstanceRow[] = [];
  let unlisted = ids.omitted;
  for (const id of ids.items) {
    const instance = readInstance(reader, path, id);
    if (instance === undefined) unlisted++;
    else instances.push(instance);
    yield;
  }
  const name = path.slice(path.lastIndexOf('/') + 1);
  return [{ path, name, instances, unlisted, isCut: ids.omitted > 0 }, instances.length];
}

function readInstance(reader: TreeReader, service: string, id: string): InstanceRow | undefined {
  const path = childPath(service, id);
  const [znode, data] = [reader.znode(path), reader.data(path)];
  const instance = data && decodeInstance(data);
  if (znode === undefined || instance === undefined) return undefined;
  const { port, sslPort, enabled, payload } = instance;
  const address = shortText(instance.address) ?? '';
  const session = sessionOf(reader.tree, path);
  return {
    id,
    address,
    port,
    sslPort,
    endpoint: endpointOf(address, port, sslPort),
    enabled,
    payload: znode.dataLength > RECIPE_LIMITS.payloadBytesMax ? null : payload,
    registeredMs: znode.ctime,
    updatedMs: znode.mtime,
    session: session && { id: session.id, name: session.name, node: session.node },
  };
}

function endpointOf(address: string, port: number | null, sslPort: number | null): string {
  const host = address.includes(':') ? `[${address}]` : address;
  const ports = [port, sslPort === null ? null : `${sslPort} (TLS)`].filter((one) => one !== null);
  return ports.length === 0 ? address : `${host}:${ports.join(', ')}`;
}
