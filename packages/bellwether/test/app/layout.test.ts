import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { APP_FOLDERS, ownerOf, purposeOf } from '../../src/objects/layout.ts';
import { timedName } from '../../src/objects/queues/layout.ts';

it("lists every folder that the sources name below an application's root", () => {
  const folders = ['app', 'objects'].flatMap((layer) => {
    const directory = join(import.meta.dirname, '../../src', layer);
    return readdirSync(directory, { recursive: true, encoding: 'utf8' })
      .filter((file) => file.endsWith('.ts'))
      .flatMap(
        (file) => readFileSync(join(directory, file), 'utf8').match(/(?<=root\}\/)[\w-]+/g) ?? [],
      );
  });
  expect(folders).toContain('map-guards');
  expect(folders.filter((folder) => !(folder in APP_FOLDERS))).toEqual([]);
});

it.each([
  ['locks/l/x', 'coordination'],
  ['counters/c/x', 'bookkeeping'],
  ['maps/m', 'bookkeeping'],
  ['maps/m/k', 'contents'],
  ['queues/q', 'bookkeeping'],
  ['queues/q/paused', 'draining'],
  ['queues/q/outboxes/shop/1-a', 'draining'],
  ['queues/q/keys/k', 'contents'],
  [`queues/q/delayed/${timedName(1, { priority: 1, id: 'a' })}`, 'contents'],
  [`queues/q/failed/${timedName(1, { priority: 1, id: 'a', putMs: 1 })}`, 'draining'],
  ['constructor/x', undefined],
])('%s serves %s', (path, purpose) => {
  expect(purposeOf(`/apps/a/${path}`)).toBe(purpose);
  expect(purposeOf(`/other/a/${path}`)).toBeUndefined();
  const owner = purpose === 'contents' ? `/apps/a/${path.split('/', 2).join('/')}` : undefined;
  expect(ownerOf(`/apps/a/${path}`)).toBe(owner);
});
