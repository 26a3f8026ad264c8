import { expect, test } from 'vitest';
import { readMemberList, withTlsPort } from '../../src/remote/cluster-check/configuration-text.ts';
import { configurationOf } from './support.ts';

const placesOf = (list: ReturnType<typeof readMemberList>): readonly (string | undefined)[] =>
  (list?.members ?? []).map(({ clients }) => clients && `${clients.host}:${clients.port}`);

test('a TLS port that differs from the listed one is assumed for all hosts', () => {
  const list = readMemberList(configurationOf([1, 2, 3]))!;
  const asked = { host: 'db1.test', port: 2281 };
  expect(placesOf(withTlsPort(list, asked, 1))).toEqual([
    'db1.test:2281',
    '10.0.0.2:2281',
    '10.0.0.3:2281',
  ]);
});

test('the list is kept if one port accepts both; on a shared host the ports stay unknown', () => {
  const list = readMemberList(configurationOf([1, 2]))!;
  const both = { host: '10.0.0.1', port: 2181 };
  expect(placesOf(withTlsPort(list, both, 1))).toEqual(['10.0.0.1:2181', '10.0.0.2:2182']);
  const local = readMemberList(configurationOf([1, 2]).replaceAll('10.0.0.2', '10.0.0.1'))!;
  const places = placesOf(withTlsPort(local, { host: 'db1.test', port: 2281 }, 1));
  expect(places).toEqual(['db1.test:2281', undefined]);
});
