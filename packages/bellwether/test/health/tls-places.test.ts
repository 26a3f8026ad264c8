import { expect, test } from 'vitest';
import {
  readMemberList,
  withPlainPort,
  withTlsPort,
} from '../../src/remote/cluster-check/configuration-text.ts';
import { configurationOf, viewOf } from './support.ts';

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

test.each([
  ['the TLS port', [2281, 2281, 2281], 2281, [2181, 2181]],
  ['the TLS port for a later member', [2181, 2181, 2281], 2281, [2181, 2181]],
  ['a TLS port that is closed', [2281, 2281, 2281], null, [2181, 2181]],
  ['plaintext ports that differ', [2181, 2182, 2183], 2281, [2182, 2183]],
  ['a port that only this node has left', [2180, 2182, 2183], null, [2182, 2183]],
  ['the forwarded port', [9000, 9000, 9000], null, [9000, 9000]],
])('plaintext ports of the others, if the list has %s', (_, listed, tls, expected) => {
  const text = configurationOf([1, 2, 3]).replace(/;218(\d)/g, (_, id) => `;${listed[id - 1]}`);
  const list = readMemberList(text)!;
  const asked = { host: 'localhost', port: 9000 };
  const view = viewOf(1, { clientPorts: { plain: 2181, tls } });
  const { members } = withPlainPort(list, asked, view);
  expect(members.slice(1).map(({ clients }) => clients?.port)).toEqual(expected);
  // An older release does not report its ports.
  expect(withPlainPort(list, asked, viewOf(1))).toEqual(list);
});
