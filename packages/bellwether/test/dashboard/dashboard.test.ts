import { once } from 'node:events';
import { afterEach, describe, expect, it } from 'vitest';
import type { AdminConfig } from '../../src/node/node-config.ts';
import type { TestSettings } from '../server/support/test-server.ts';
import { loggedIn, Visitor } from './visitor.ts';

const EPHEMERAL = 1;
const ANN = loggedIn('ann', 'secret');
const BOB = loggedIn('bob', 'secret');

describe('the dashboard of a node', () => {
  let visitor: Visitor;
  afterEach(() => visitor.stop());

  async function start(admin?: Partial<AdminConfig>, settings?: TestSettings): Promise<void> {
    visitor = await Visitor.start(admin, settings);
  }

  describe('accepts', () => {
    it('only pages from the node itself', async () => {
      await start();
      const own = `http://127.0.0.1:${visitor.port}`;
      expect((await visitor.ask('who', { Origin: own })).status).toBe(200);
      const other = await visitor.ask('who', { Origin: 'http://example.com' });
      expect(other.status).toBe(403);
      expect(other.headers['access-control-allow-origin']).toBeUndefined();
      expect((await visitor.ask('search?path=/', { 'Sec-Fetch-Site': 'cross-site' })).status).toBe(
        403,
      );
    });

    it('no request under a rebindable host name', async () => {
      await start({ names: ['zk.example.com'] });
      const statusFor = async (Host: string): Promise<number> =>
        (await visitor.ask('who', { Host })).status;
      expect(await statusFor('attacker.example.com')).toBe(421);
      expect(await statusFor('attacker.example.com:8080')).toBe(421);
      expect(await statusFor('zk.example.com:8080')).toBe(200);
      expect(await statusFor('localhost')).toBe(200);
      expect(await statusFor('[::1]:8080')).toBe(200);
    });

    it('a change only as a JSON POST with the header that no form can send', async () => {
      await start();
      expect((await visitor.ask('transfer')).status).toBe(405);
      expect((await visitor.ask('edit', {}, { method: 'PUT' })).status).toBe(405);
      const bare = await visitor.ask('transfer', {}, { method: 'POST' });
      expect(bare.body['error']).toBe('the header x-bellwether-change is missing');
      const form = await visitor.change('transfer', {}, { 'Content-Type': 'text/plain' });
      expect(form.status).toBe(415);
      expect(visitor.handedTo).toEqual([]);
      expect((await visitor.change('transfer', { to: 1 })).status).toBe(200);
      expect(visitor.handedTo).toEqual([1]);
    });

    it('no change when changes are disabled', async () => {
      await start({ changes: 'nowhere', edits: 'refused' });
      expect((await visitor.change('transfer', {})).status).toBe(403);
      expect((await visitor.change('session', { id: 1 })).status).toBe(403);
      const edit = { edit: 'create', path: '/a', data: null };
      expect((await visitor.change('edit', edit)).body['error']).toMatch(/admin\.edits/);
      expect((await visitor.ask('who')).body).toMatchObject({ edits: false });
    });

    it('a body of limited length', async () => {
      await start();
      const data = 'A'.repeat(2_000_000);
      expect((await visitor.change('edit', { edit: 'create', path: '/a', data })).status).toBe(413);
    });
  });

  it('serves pages that may run only their own scripts', async () => {
    await start();
    const response = await visitor.open('/', { headers: { accept: 'text/html,*/*;q=0.8' } });
    response.resume();
    expect(response.statusCode).toBe(200);
    const policy = response.headers['content-security-policy'];
    expect(policy).toContain("default-src 'none'; script-src 'self'; style-src 'self'");
    expect(policy).not.toContain('unsafe');
    await once(response, 'end');
    const missing = await visitor.open('/../package.json');
    expect(missing.statusCode).toBe(404);
    missing.resume();
    const toPrograms = await visitor.open('/', { headers: { accept: '*/*' } });
    expect(toPrograms.statusCode).toBe(404);
    toPrograms.resume();
  });

  it("applies the user's ACL permissions to reads and changes", async () => {
    await start();
    const create = { edit: 'create', path: '/mine', data: 'aGVsbG8=', access: 'creator' };
    expect((await visitor.change('edit', create)).status).not.toBe(200);
    expect((await visitor.change('edit', create, ANN)).body).toEqual({ path: '/mine' });
    expect((await visitor.ask('znode?path=/mine')).status).toBe(403);
    expect((await visitor.ask('znode?path=/mine', BOB)).status).toBe(403);
    const seen = await visitor.ask('znode?path=/mine', ANN);
    expect(seen.body).toMatchObject({ path: '/mine', data: 'aGVsbG8=', stat: { version: 0 } });
    const change = { edit: 'setData', path: '/mine', data: 'YQ==', version: 0 };
    expect((await visitor.change('edit', change, BOB)).status).toBe(403);
    expect((await visitor.change('edit', change, ANN)).status).toBe(200);
    const late = await visitor.change('edit', change, ANN);
    expect(late.body['error']).toMatch(/has changed since you read it/);
    expect((await visitor.ask('children?path=/')).body['children']).toContainEqual({
      name: 'mine',
      children: 0,
      dataLength: 0,
      ephemeral: false,
    });
  });

  it('shows no znodes to callers who could not connect as clients', async () => {
    await start({}, { requiredSchemes: ['digest'] });
    expect((await visitor.ask('znode?path=/')).body['error']).toMatch(/^log in/);
    expect((await visitor.ask('search?path=/&text=a')).status).toBe(403);
    expect((await visitor.ask('data?path=/')).status).toBe(403);
    expect((await visitor.ask('znode?path=/', ANN)).status).toBe(200);
  });

  it('pages through many children in order, and searches them', async () => {
    await start();
    const client = await visitor.server.client();
    const names = Array.from({ length: 1_000 }, (_, at) => `n${(at * 7) % 1_000}`);
    await Promise.all(names.map((name) => client.create(`/${name}`)));
    const seen: string[] = [];
    for (let more = 1; more > 0;) {
      const after = seen.at(-1) ?? '';
      const { body } = await visitor.ask(`children?path=/&after=${after}`);
      seen.push(...(body['children'] as { name: string }[]).map(({ name }) => name));
      more = body['more'] as number;
    }
    expect(seen).toEqual([...names, 'zookeeper'].sort());
    const found = await visitor.ask('search?path=/&text=N99');
    expect(found.body['paths']).toEqual(
      [99, 990, 991, 992, 993, 994, 995, 996, 997, 998, 999].map((at) => `/n${at}`),
    );
  });

  it('shows sessions, and closes one with its ephemerals', async () => {
    await start();
    const client = await visitor.server.client();
    await client.create('/e', '', EPHEMERAL);
    const { sessionId: id } = client;
    const { sessions } = (await visitor.ask('sessions')).body;
    expect(sessions).toMatchObject([{ id, node: 1, ephemerals: 1, client: { requests: 2 } }]);
    expect((await visitor.change('session', { id: id + 1 })).status).toBe(404);
    expect((await visitor.change('session', { id })).status).toBe(200);
    await client.closed;
    expect((await visitor.ask('znode?path=/e')).status).toBe(404);
  });

  it("streams the cluster's state, starting immediately", async () => {
    await start();
    const live = await visitor.open('/api/live');
    expect(live.headers['content-type']).toBe('text/event-stream');
    live.setEncoding('utf8');
    let told = '';
    for await (const text of live as AsyncIterable<string>) {
      told += text;
      if (told.includes('event: cluster')) break;
    }
    const [, node = ''] = /^event: node\ndata: (.*)$/m.exec(told) ?? [];
    expect(JSON.parse(node)).toMatchObject({ view: { node: 1, leader: 1 }, failovers: 0 });
  });

  it('explains an invalid query', async () => {
    await start();
    expect((await visitor.ask('znode?path=a')).body['error']).toMatch(/must begin with a slash/);
    expect((await visitor.ask('znode?path=/none')).body['error']).toBe('there is no znode /none');
    expect((await visitor.ask('nothing')).status).toBe(404);
    expect((await visitor.ask('constructor')).status).toBe(404);
    expect((await visitor.change('session', { id: 'x' })).status).toBe(400);
  });

  it('downloads the complete data as a file, whatever its content', async () => {
    await start();
    const client = await visitor.server.client();
    await client.create('/page', '<script>alert(1)</script>');
    const { headers, body } = await visitor.ask('data?path=/page');
    expect(body['text']).toBe('<script>alert(1)</script>');
    expect(headers).toMatchObject({
      'content-type': 'application/octet-stream',
      'content-disposition': 'attachment',
      'x-content-type-options': 'nosniff',
    });
  });

  it('authenticates SASL users by password', async () => {
    await start({}, { saslUsers: new Map([['ann', 'secret']]), saslSuperUsers: ['ann'] });
    const schemes = async (headers: object): Promise<readonly string[]> => {
      const { identities } = (await visitor.ask('who', headers)).body;
      return (identities as { scheme: string }[]).map(({ scheme }) => scheme);
    };
    expect(await schemes({})).toEqual(['ip']);
    expect(await schemes(ANN)).toEqual(['ip', 'super', 'sasl', 'digest']);
    expect(await schemes(loggedIn('ann', 'other'))).toEqual(['ip', 'digest']);
  });
});
