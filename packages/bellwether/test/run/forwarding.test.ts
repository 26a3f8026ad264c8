import { createHash, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { Agent, get, type IncomingMessage } from 'node:http';
import { connect, type Socket } from 'node:net';
import { text } from 'node:stream/consumers';
import { titled } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { call, type Supervisor, Supervisors, WAIT, WHY_NO_RUN } from './supervisors.ts';

const MIB = 2 ** 20;
const UPGRADE = 'Host: x\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n';

const CHUNKED = 'HTTP/1.1 200 OK\r\nConnection: close\r\nTransfer-Encoding: chunked\r\n';

const raw = (response: string): string => `/raw?${encodeURIComponent(response)}`;

function open(port: number, localAddress = '127.0.0.1'): Socket {
  const socket = connect({ host: '127.0.0.1', port, localAddress, allowHalfOpen: true });
  onTestFinished(() => void socket.destroy());
  return socket;
}

function received(socket: Socket): () => string {
  let all = '';
  socket.on('data', (chunk: Buffer) => (all += String(chunk)));
  return () => all;
}

describe.skipIf(WHY_NO_RUN)(titled('the ports', WHY_NO_RUN), () => {
  let group: Supervisors;
  beforeAll(async () => {
    group = await Supervisors.create({ flags: ['--trust-proxy', '127.0.0.8/29'] });
    await group.start();
  });
  afterAll(() => group.destroy());

  describe.each(['active', 'standby'] as const)('of the %s replica', (role) => {
    let ports: Supervisor['ports'];
    beforeAll(async () => void ({ ports } = (await group.roles())[role]));
    const headersOf = async (options: object) =>
      JSON.parse((await call(ports.http, '/headers', options)).body) as Record<string, string>;

    it('pass the status, its text and repeated fields unchanged', async () => {
      const { status, message, rawHeaders } = await call(ports.http, '/cookies');
      expect([status, message]).toEqual([201, 'Made']);
      expect(rawHeaders.slice(0, 4)).toEqual(['Set-Cookie', 'a=1', 'Set-Cookie', 'b=2']);
    });

    it.each([{}, { 'Transfer-Encoding': 'chunked' }, { Expect: '100-continue' }])(
      'carry an upload of 20 MB with the fields %j',
      async (headers) => {
        const body = randomBytes(20 * MIB);
        const answer = await call(ports.http, '/digest', { method: 'PUT', headers }, body);
        expect(answer.body).toBe(createHash('sha256').update(body).digest('hex'));
      },
    );

    it("state the client's address, whatever it names in Connection", async () => {
      const seen = await headersOf({
        localAddress: '127.0.0.5',
        headers: { Connection: 'x-forwarded-for, x-real-ip, host', Host: 'shop' },
      });
      expect(seen).toMatchObject({ 'x-forwarded-for': '127.0.0.5', 'x-real-ip': '127.0.0.5' });
      expect(seen['host']).toBe('shop');
    });

    it('keep what a proxy on loopback states, and do not contradict it', async () => {
      const both = { 'x-forwarded-for': '203.0.113.9', 'x-real-ip': '203.0.113.9' };
      for (const [name, value] of Object.entries(both))
        expect(await headersOf({ headers: { [name]: value } })).toMatchObject(both);
      const seen = await headersOf({ headers: { Forwarded: 'for=203.0.113.9' } });
      expect(seen['forwarded']).toBe('for=203.0.113.9');
      expect(seen).not.toHaveProperty('x-forwarded-for');
    });

    it('extend what a trusted proxy states', async () => {
      const headers = { 'X-Forwarded-For': '203.0.113.9', 'X-Forwarded-Proto': 'https' };
      expect(await headersOf({ localAddress: '127.0.0.9', headers })).toMatchObject({
        'x-forwarded-for': '203.0.113.9, 127.0.0.9',
        'x-real-ip': '203.0.113.9',
        'x-forwarded-proto': 'https',
      });
    });

    it('serve HTTP/1.0, and give a POST without a body its length', async () => {
      const socket = open(ports.http);
      socket.write('POST /headers HTTP/1.0\r\n\r\n');
      expect(await text(socket)).toMatch(/^HTTP\/1.1 200 [^]*"content-length":"0"/);
    });

    it('answer a client that closes its side after the request', async () => {
      const socket = open(ports.http).end('GET /close HTTP/1.1\r\nHost: x\r\n\r\n');
      expect(await text(socket)).toMatch(/^HTTP\/1.1 200 [^]*bye/);
    });

    it('answer pipelined requests in order, and disconnect a client that is far ahead', async () => {
      const request = (path: string) => `GET ${path} HTTP/1.1\r\nHost: x\r\n\r\n`;
      const socket = open(ports.http).end(['/cookies', '/close', '/healthz'].map(request).join(''));
      expect((await text(socket)).match(/HTTP\/1.1 \d+|bye/g)?.join()).toBe(
        'HTTP/1.1 201,HTTP/1.1 200,bye,HTTP/1.1 200',
      );
      const flood = open(ports.http).on('error', () => undefined);
      flood.write(request(`/ahead-${role}`).repeat(1_000));
      await text(flood).catch(() => undefined);
      expect(group.executions(`GET /ahead-${role}`)).toBeLessThanOrEqual(1);
    });

    it('keep the connection of a client, although the program closes its own', async () => {
      const agent = new Agent({ keepAlive: true, maxSockets: 4 });
      onTestFinished(() => agent.destroy());
      const calls = Array.from({ length: 200 }, () => call(ports.http, '/close', { agent }));
      expect(new Set((await Promise.all(calls)).map(({ body }) => body))).toEqual(new Set(['bye']));
      await expect.poll(() => Object.values(agent.freeSockets).flat().length).toBe(4);
    });

    it.each([
      ['/name', ''],
      ['/name?length', ''],
      ['/name?unasked', 'Expect: 100-continue\r\n'],
    ])('keep the bytes of a file name, both ways: %s', async (path, more) => {
      const field = 'Content-Disposition: attachment; filename="Łódź résumé.pdf"';
      const socket = open(ports.http);
      socket.write(`PUT ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: 1\r\n${field}\r\n`);
      socket.write(`${more}Connection: close\r\n\r\nx`);
      expect(await text(socket)).toContain(`\r\n${field}\r\n`);
    });

    it('accept a response that only browsers would, and pass early hints on', async () => {
      expect(await call(ports.http, '/sloppy')).toMatchObject({ status: 200, body: 'ok' });
      const socket = open(ports.http);
      socket.write('GET /hints HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n');
      expect(await text(socket)).toMatch(/^HTTP\/1.1 103 .*\r\nLink: <\/a.css>/);
    });

    it('pass fields with a control character, in both directions', async () => {
      const socket = open(ports.http);
      const response = 'HTTP/1.1 200 OK\r\nConnection: close\r\nA: b\u0001c\r\n\r\n';
      socket.write(`GET ${raw(response)} HTTP/1.0\r\nCookie: a\u0001\r\n\r\n`);
      expect(await text(socket)).toContain('HTTP/1.1 200 OK\r\nA: b\u0001c\r\n');
    });

    it.each(['A: b\rC: d', 'A: b\nC: d', 'A: b\u0000', 'Transfer-Encoding: \u000Bchunked'])(
      'refuse the field %j, which a program could read in another way',
      async (field) => {
        const socket = open(ports.http);
        socket.write(`POST /ambiguous HTTP/1.1\r\nHost: x\r\n${field}\r\n\r\n0\r\n\r\n`);
        expect(await text(socket)).toMatch(/^HTTP\/1.1 400/);
        expect(group.executions('POST /ambiguous')).toBe(0);
      },
    );

    it("replace the program's own port in a redirect, and no other address", async () => {
      const redirect = async (location: string) => {
        const path = raw(
          `HTTP/1.1 301 Moved\r\nConnection: close\r\nLocation: ${location}\r\n\r\n`,
        );
        return (await call(ports.http, path, { headers: { Host: 'shop:8080' } })).rawHeaders[1];
      };
      const own = group.programPort;
      expect(await redirect(`http://shop:${own}/a/?b`)).toBe('http://shop:8080/a/?b');
      for (const other of [`http://other:${own}/`, `http://shop:${own}1/`, '/a/'])
        expect(await redirect(other)).toBe(other);
    });

    it("pass a request's trailers, except those that state an address", async () => {
      const socket = open(ports.http);
      socket.write('POST /trailers HTTP/1.1\r\nHost: x\r\nConnection: close\r\nTrailer: X-Sum\r\n');
      socket.write('Transfer-Encoding: chunked\r\n\r\n2\r\nok\r\n0\r\n');
      socket.write('X-Sum: 7\r\nX-Forwarded-For: 203.0.113.9\r\n\r\n');
      expect(await text(socket)).toContain('{"x-sum":"7","announced":"X-Sum"}');
    });

    it('let the program ask for a body, or refuse it before it is sent', async () => {
      const ask = (path: string) => {
        const socket = open(ports.http);
        socket.write(`PUT ${path} HTTP/1.1\r\nHost: x\r\nContent-Length: 5\r\n`);
        socket.write('Expect: 100-continue\r\n\r\n');
        return socket;
      };
      expect(await text(ask('/refuse?unasked'))).toMatch(/^HTTP\/1.1 413/);
      const socket = ask('/digest');
      const answer = received(socket);
      await expect.poll(answer, WAIT).toBe('HTTP/1.1 100 Continue\r\n\r\n');
      socket.write('hello');
      await expect.poll(answer, WAIT).toContain(createHash('sha256').update('hello').digest('hex'));
      expect(await headersOf({ headers: { Expect: 'other' } })).toMatchObject({ expect: 'other' });
    });

    it('keep the connection of a client that sends its body without being asked', async () => {
      const socket = open(ports.http);
      const answer = received(socket);
      const head = `PUT /refuse?unasked HTTP/1.1\r\nHost: x\r\nContent-Length: ${4 * MIB}\r\n`;
      socket.write(`${head}Expect: 100-continue\r\n\r\n${'x'.repeat(4 * MIB)}`);
      socket.write('GET /cookies HTTP/1.1\r\nHost: x\r\n\r\n');
      await expect.poll(answer, WAIT).toMatch(/HTTP\/1.1 413 [^]*HTTP\/1.1 201/);
    });

    it('send no write on a connection that the program may be closing as idle', async () => {
      const answers = [];
      for (const method of ['GET', 'POST', 'POST'])
        answers.push((await call(ports.http, '/connection', { method })).body);
      expect(answers.slice(1)).toEqual(['1', '1']);
    });

    it('deliver a refusal that the program follows with a reset', async () => {
      for (let round = 0; round < 20; round++) {
        const socket = open(ports.http).on('error', () => undefined);
        const answer = received(socket);
        socket.write(`PUT /slam HTTP/1.1\r\nHost: x\r\nContent-Length: ${4 * MIB}\r\n\r\n`);
        socket.write(Buffer.alloc(4 * MIB));
        await expect.poll(answer, { ...WAIT, interval: 5 }).toMatch(/^HTTP\/1.1 \d+/);
        expect(answer()).toMatch(/^HTTP\/1.1 413/);
      }
    });

    it('do not let a reset end a response without a length', async () => {
      const path = raw('HTTP/1.0 200 OK\r\n\r\nhalf, then a reset');
      const request = get({ host: '127.0.0.1', port: ports.http, path, agent: false });
      const [response] = (await once(
        request.on('error', () => undefined),
        'response',
      )) as [IncomingMessage];
      process.kill((await group.roles()).instance.pid, 'SIGUSR2');
      await expect(text(response)).rejects.toMatchObject({ code: 'ECONNRESET' });
    });

    it.each([
      ['GET', `${CHUNKED}\r\n2\r\nok\r\n0\r\nX-Sum: \u001Bbad\r\n\r\n`, 200],
      ['HEAD', `${CHUNKED}Trailer: X-Sum\r\n\r\n`, 200],
      ['POST', 'HTTP/1.1 101 No\r\nConnection: Upgrade\r\nUpgrade: x\r\n\r\n', 502],
      ['POST', 'no HTTP at all', 502],
    ])('answer %s after the response %j', async (method, response, status) => {
      expect(await call(ports.http, raw(response), { method })).toMatchObject({ status });
    });

    it('forward no body without its framing', async () => {
      const inner = 'GET /unframed HTTP/1.1\r\nHost: x\r\n\r\n';
      const head = (fields: string) =>
        `POST /digest HTTP/1.1\r\nHost: x\r\nConnection: close\r\n${fields}Content-Length: ${inner.length}\r\n\r\n`;
      const answers = ['Transfer-Encoding: \r\n', 'A: b\r\n'.repeat(1_500)].map((fields) => {
        const socket = open(ports.http);
        socket.write(head(fields) + inner);
        return text(socket);
      });
      expect(await answers[0]).toMatch(/^HTTP\/1.1 400/);
      // The program's own parser may refuse so many fields.
      expect(await answers[1]).not.toContain(createHash('sha256').digest('hex'));
      expect(group.executions('GET /unframed')).toBe(0);
    });

    it('survive an upgrade to HTTP/2 that is pipelined, or repeated on one connection', async () => {
      const h2c = 'GET /healthz HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: h2c\r\n\r\n';
      const hasty = open(ports.http);
      hasty.write(`GET /healthz HTTP/1.1\r\nHost: x\r\n\r\n${h2c}`);
      expect(await text(hasty).catch(() => '')).toBe('');
      const socket = open(ports.http);
      const answer = received(socket);
      for (let sent = 1; sent <= 20; sent++) {
        socket.write(h2c);
        const count = () => answer().match(/\r\n0\r\n\r\n/g)?.length;
        await expect.poll(count, { ...WAIT, interval: 2 }).toBe(sent);
      }
      expect(group.all.map(({ output }) => output).join()).not.toContain('MaxListeners');
    });

    it('do not let a truncated response look complete', async () => {
      await expect(call(ports.http, '/truncated')).rejects.toMatchObject({ code: 'ECONNRESET' });
    });

    it('deliver the refusal of an upload that has not ended', async () => {
      const socket = open(ports.http);
      const answer = received(socket);
      socket.write('PUT /refuse HTTP/1.1\r\nHost: x\r\nContent-Length: 9000000\r\n\r\nstart');
      await expect.poll(answer, WAIT).toMatch(/^HTTP\/1.1 413 [^]*large/);
    });

    it('stream events as they are written, until the client leaves', async () => {
      const request = get({ host: '127.0.0.1', port: ports.http, path: '/events', agent: false });
      const [response] = (await once(request, 'response')) as [IncomingMessage];
      expect(String((await once(response, 'data'))[0])).toBe('data: first\n\n');
      request.destroy();
      const streams = async () => (await call(ports.http, '/streams')).body;
      await expect.poll(streams, WAIT).toBe('0');
    });

    it('carry a WebSocket, with the bytes that came with its handshake', async () => {
      const socket = open(ports.http);
      const answer = received(socket);
      socket.write(`GET /chat HTTP/1.1\r\n${UPGRADE} early`);
      await expect.poll(answer, WAIT).toMatch(/^HTTP\/1.1 101 [^]*\r\n\r\nhello early$/);
      socket.write(' late');
      await expect.poll(answer, WAIT).toMatch(/early late$/);
    });

    it('end a connection whose upgrade is declined, so that no request follows unseen', async () => {
      const socket = open(ports.http);
      socket.write(`GET /declined HTTP/1.1\r\n${UPGRADE}GET /smuggled HTTP/1.1\r\nHost: x\r\n\r\n`);
      expect(await text(socket)).toMatch(/^HTTP\/1.1 403 [^]*\r\n\r\nno$/);
      expect(group.executions('GET /smuggled')).toBe(0);
    });

    it('ignore an upgrade to HTTP/2, and keep the body of its request', async () => {
      const headers = { Connection: 'Upgrade', Upgrade: 'h2c' };
      const body = randomBytes(MIB);
      const answer = await call(ports.http, '/digest', { method: 'POST', headers }, body);
      expect(answer.body).toBe(createHash('sha256').update(body).digest('hex'));
    });

    it.each([
      ['h2c', 'Content-Length: 5\r\n\r\nhello'],
      ['websocket', 'Content-Length: 5\r\n\r\nhello'],
      ['h2c', 'Transfer-Encoding: chunked\r\n\r\n5\r\nhello\r\n0\r\n\r\n'],
    ])('keep a body that arrives with an upgrade to %s', async (to, rest) => {
      const socket = open(ports.http);
      const head = `POST /digest HTTP/1.1\r\nHost: x\r\nConnection: Upgrade\r\nUpgrade: ${to}\r\n`;
      socket.write(head + rest);
      expect(await text(socket)).toContain(createHash('sha256').update('hello').digest('hex'));
    });

    it('carry TCP in both directions, after one has been closed', async () => {
      const data = randomBytes(5 * MIB).toString('hex');
      expect((await text(open(ports.tcp).end(data))) === `hello ${data}`).toBe(true);
    });

    it("begin with the client's address if the port has the PROXY protocol", async () => {
      const socket = open(ports.proxy, '127.0.0.5');
      await once(socket, 'connect');
      const line = `PROXY TCP4 127.0.0.5 127.0.0.1 ${socket.localPort} ${ports.proxy}\r\n`;
      expect(await text(socket.end('data'))).toBe(`hello ${line}data`);
    });

    it('make the program wait for a client that does not read', async () => {
      const written = async () => Number((await call(ports.http, '/written')).body);
      const before = await written();
      open(ports.http).write('GET /flood HTTP/1.1\r\nHost: x\r\n\r\n');
      let last = before;
      const hasStalled = async () => last === (last = await written()) && last > before;
      await expect.poll(hasStalled, WAIT).toBe(true);
      // The kernel's buffers of up to three connections.
      expect(last - before).toBeLessThan(64 * MIB);
    });
  });

  it('say why a request cannot be parsed, to its client and in the log', async () => {
    const { standby } = await group.roles();
    const socket = open(standby.ports.http);
    socket.write('GET /?q=é HTTP/1.1\r\nHost: x\r\n\r\n');
    expect(await text(socket)).toMatch(/^HTTP\/1.1 400 [^]*must be percent-encoded/);
    await standby.said(/must be percent-encoded: to forward it, use --port/);
  });

  it('advise /tcp when a client does not speak HTTP', async () => {
    const { standby } = await group.roles();
    const socket = open(standby.ports.http);
    socket.write('*1\r\n$4\r\nPING\r\n');
    expect(await text(socket)).toMatch(/^HTTP\/1.1 400/);
    await standby.said(new RegExp(`use --port ${standby.ports.http}:${group.programPort}/tcp`));
  });
});
