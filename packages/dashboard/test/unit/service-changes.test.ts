import { expect, it } from 'vitest';
import type { InstanceRow, ServicesReport } from '../../src/dashboard/link/messages.ts';
import { changesBetween } from '../../src/dashboard/recipes/service-changes.ts';

function report(rows: readonly Partial<InstanceRow>[], isCut = false): ServicesReport {
  const usual = { enabled: true, registeredMs: 1, updatedMs: 1 };
  const instances = rows.map((row) => ({ ...usual, ...row }) as InstanceRow);
  const services = [{ path: '/s/api', name: 'api', instances, unlisted: 0, isCut }];
  return { atMs: 9, services, next: null, complete: true };
}

const between = (before: ServicesReport, after: ServicesReport): readonly string[] =>
  changesBetween(before, after).map(({ instance, what }) => `${instance.id} ${what}`);

it('names each change of an instance, newest first', () => {
  const before = report(['a', 'b', 'c', 'd', 'same'].map((id) => ({ id })));
  const after = report([
    { id: 'b', enabled: false, updatedMs: 5 },
    { id: 'c', registeredMs: 4, updatedMs: 4 },
    { id: 'd', updatedMs: 3 },
    { id: 'e', updatedMs: 2 },
    { id: 'same' },
  ]);
  expect(between(before, after)).toEqual([
    'a left',
    'b disabled',
    'c registered again',
    'd updated',
    'e registered',
  ]);
});

it('reports no change for an instance that has only moved past the end of a list', () => {
  expect(between(report([{ id: 'a' }], true), report([{ id: 'b' }], true))).toEqual([]);
  const nextPage = { ...report([]), services: [], next: '/s/a' };
  expect(between(report([{ id: 'a' }]), nextPage)).toEqual([]);
});
