import type { InstanceRow, ServicesReport } from '../link/messages.ts';

export interface ServiceChange {
  readonly atMs: number;
  readonly service: string;
  readonly instance: InstanceRow;
  readonly what: 'registered' | 'registered again' | 'left' | 'enabled' | 'disabled' | 'updated';
}

/** The changes between two answers for the same page. A list that is cut off proves no absence. */
export function changesBetween(before: ServicesReport, after: ServicesReport): ServiceChange[] {
  const [old, current] = [instancesIn(before), instancesIn(after)];
  const changes: ServiceChange[] = [];
  for (const [key, { path, ...one }] of old) {
    if (!current.has(key) && isListedWhole(after, path)) {
      changes.push({ ...one, atMs: after.atMs, what: 'left' });
    }
  }
  for (const [key, { path, ...one }] of current) {
    const earlier = old.get(key)?.instance;
    if (earlier === undefined && !isListedWhole(before, path)) continue;
    const what = whatChanged(earlier, one.instance);
    if (what !== undefined) changes.push({ ...one, atMs: one.instance.updatedMs, what });
  }
  return changes.sort((a, b) => b.atMs - a.atMs);
}

function whatChanged(
  old: InstanceRow | undefined,
  now: InstanceRow,
): ServiceChange['what'] | undefined {
  if (old === undefined) return 'registered';
  if (old.registeredMs !== now.registeredMs) return 'registered again';
  if (old.enabled !== now.enabled) return now.enabled ? 'enabled' : 'disabled';
  return old.updatedMs === now.updatedMs ? undefined : 'updated';
}

function instancesIn({ services }: ServicesReport) {
  return new Map(
    services.flatMap(({ path, name: service, instances }) =>
      instances.map((instance) => [`${path}/${instance.id}`, { path, service, instance }] as const),
    ),
  );
}

function isListedWhole({ services, next }: ServicesReport, path: string): boolean {
  const service = services.find((one) => one.path === path);
  return service === undefined ? next === null || path < next : !service.isCut;
}
