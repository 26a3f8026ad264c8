import { once } from 'node:events';
import type { AddressInfo } from 'node:net';
import { connect, createServer } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { contextOptions, type KeyMaterial } from '@bellwether/basics';
import { storeText } from './stores.ts';

const NOTHING: KeyMaterial = { key: undefined, cert: undefined, ca: [], crl: [] };

/** Why a client with these does not trust a server; undefined when it does. */
async function refusalOf(material: Partial<KeyMaterial>): Promise<string | undefined> {
  const key = storeText('ec.key');
  const cert = storeText('ec.crt');
  const server = createServer(contextOptions({ ...NOTHING, key, cert })).listen(0, '127.0.0.1');
  onTestFinished(() => void server.close());
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  const options = { ...contextOptions({ ...NOTHING, ...material }), rejectUnauthorized: false };
  const socket = connect({ ...options, port, host: '127.0.0.1', servername: 'localhost' });
  onTestFinished(() => void socket.destroy());
  await once(socket, 'secureConnect');
  return socket.authorized ? undefined : String(socket.authorizationError);
}

test('an empty trust store does not fall back to the public CAs', async () => {
  expect(contextOptions(NOTHING).ca).toEqual([]);
  expect(await refusalOf({})).toContain('UNABLE_TO');
});

test('a CA that has another one above it is enough, as in Java', async () => {
  expect(await refusalOf({ ca: [storeText('below.crt')] })).toBeUndefined();
});

test('revocation is checked if there are lists, and then every CA needs one', async () => {
  const ca = [storeText('above.crt')];
  const root = storeText('root.crl');
  expect(await refusalOf({ ca })).toBeUndefined();
  expect(await refusalOf({ ca, crl: [root, storeText('below.crl')] })).toBeUndefined();
  expect(await refusalOf({ ca, crl: [root, storeText('revoked.crl')] })).toContain('REVOKED');
  expect(await refusalOf({ ca, crl: [storeText('below.crl')] })).toContain('UNABLE_TO_GET_CRL');
});
