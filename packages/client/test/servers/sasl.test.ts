import { CertificateAuthority, titled, TlsFront, whyNoCertificates } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { Client } from '../../src/client.ts';
import type { ClientError } from '../../src/errors.ts';
import type { ClientOptions } from '../../src/options.ts';
import { SingleServer, whyNoServer } from './single-server.ts';

const REFUSED = { code: 'closed', cause: { code: 'authFailed' } };

const failureOf = (work: Promise<unknown>): Promise<ClientError | undefined> =>
  work.then(
    () => undefined,
    (error: ClientError) => error,
  );

describe.skipIf(whyNoServer !== undefined)('authentication', () => {
  let single: SingleServer;
  let plain: string;

  beforeAll(async () => {
    single = await SingleServer.start(
      'sasl: { users: { ann: secret, jürgen: gehëim, λάμδα: κωδικός } }',
      'digest: { enabled: false }',
    );
    plain = single.server.address;
  }, 60_000);
  afterAll(() => single.stop());

  async function provesItself(servers: string, options: ClientOptions = {}): Promise<void> {
    const sasl = { username: 'ann', password: 'secret' };
    const client = await Client.connect(servers, { sasl, ...options });
    expect(await client.whoAmI()).toContainEqual({ authScheme: 'sasl', user: 'ann' });
    const acls = [{ perms: 31, scheme: 'sasl', id: 'ann' }];
    const { path } = await client.create('/mine-', 'x', { acls, sequential: true });
    expect((await client.getData(path)).data.toString()).toBe('x');
    await client.close();
  }

  it('uses SASL before any other request', () => provesItself(plain));

  it.each([
    ['jürgen', 'gehëim'],
    ['λάμδα', 'κωδικός'],
  ])('supports non-ASCII characters: %s', async (username, password) => {
    const client = await Client.connect(plain, { sasl: { username, password } });
    expect(await client.whoAmI()).toContainEqual({ authScheme: 'sasl', user: username });
    await client.close();
  });

  it('closes the client if it fails', async () => {
    const sasl = { username: 'ann', password: 'wrong' };
    expect(await failureOf(Client.connect(plain, { sasl }))).toMatchObject(REFUSED);
  });

  it('closes the client if the server does not support digests', async () => {
    const auth = [{ scheme: 'digest', auth: 'ann:secret' }];
    expect(await failureOf(Client.connect(plain, { auth }))).toMatchObject(REFUSED);
    const client = new Client(plain, { auth });
    expect(await failureOf(client.exists('/'))).toMatchObject(REFUSED);
    expect(client.state).toBe('closed');
    expect(await failureOf(client.exists('/'))).toMatchObject(REFUSED);
  });

  it.skipIf(whyNoCertificates() !== undefined)(
    titled('uses SASL over TLS too', whyNoCertificates()),
    async () => {
      const authority = new CertificateAuthority();
      const front = await TlsFront.start(single.server.port, authority.issue(['localhost']));
      const tls = { ca: authority.certificate };
      await provesItself(`localhost:${front.port}`, { tls });
      const sasl = { username: 'ann', password: 'wrong' };
      const refused = await failureOf(Client.connect(`localhost:${front.port}`, { sasl, tls }));
      expect(refused).toMatchObject(REFUSED);
      await front.stop();
    },
  );
});
