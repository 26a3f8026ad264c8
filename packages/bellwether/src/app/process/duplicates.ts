/* A second `joinCluster` for the same replica, as in a hot reload, gets the open application. */
import { once } from 'node:events';
import { isDeepStrictEqual } from 'node:util';
import { ClusterError } from '@bellwether/cluster';
import type { App } from '../app.ts';
import type { AppSettings } from '../options.ts';
import { processWide } from './process-wide.ts';

interface Joined {
  readonly settings: AppSettings;
  readonly joining: Promise<App<never>>;
}

/** @param join calls `forget` when the application has closed, or has failed to start */
export async function joinOnce<Metadata>(
  settings: AppSettings<Metadata>,
  join: (forget: () => void) => Promise<App<Metadata>>,
): Promise<App<Metadata>> {
  const { name, replicaName, discovery, host, port, servers, dataDir } = settings;
  const key = JSON.stringify([name, replicaName, discovery, host, port, servers, dataDir]);
  const open = processWide('applications', new Map<string, Joined>());
  for (let earlier; (earlier = open.get(key));) {
    // A join that has failed, as by its own caller's signal, is tried again.
    const app = await earlier.joining.catch(() => undefined);
    if (app === undefined) continue;
    if (app.isClosing) {
      if (open.get(key) === earlier) await once(app, 'close').catch(() => undefined);
      continue;
    }
    checkSame(earlier.settings, settings);
    app.onJoinedAgain();
    return app;
  }
  const joining = join(() => open.delete(key));
  open.set(key, { settings, joining: joining as Promise<App<never>> });
  return joining;
}

function checkSame(earlier: AppSettings, later: AppSettings): void {
  const names = Object.keys({ ...earlier, ...later }) as (keyof AppSettings)[];
  const changed = names.filter(
    (it) => it !== 'signal' && !isDeepStrictEqual(dataOf(earlier[it]), dataOf(later[it])),
  );
  if (changed.length === 0) return;
  throw new ClusterError(
    'BAD_OPTIONS',
    `"${later.name}" is open in this process with another ${changed.join(', ')}: pass the same ` +
      'options, or close it first. For a further replica, give each its own replicaName',
  );
}

/** A module that is evaluated again has new functions, loggers and pools, which do not count. */
function dataOf(value: unknown): unknown {
  if (typeof value === 'function') return 'code';
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return value;
  if (Array.isArray(value)) return value.map(dataOf);
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype !== null && Object.getPrototypeOf(prototype) !== null) return 'code';
  return new Map(Object.entries(value).map(([name, part]) => [name, dataOf(part)]));
}
