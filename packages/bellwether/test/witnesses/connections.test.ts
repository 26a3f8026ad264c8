/* The Kubernetes witness against replies that a real API server cannot be made to give. */
import { execFile } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { kubernetesWitness } from '@bellwether/cluster';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { scratchDirectory } from '../support/scratch.ts';
import { read, set } from './calls.ts';

const reply =
  (status: number, body = ''): RequestListener =>
  (_, response) =>
    void response.writeHead(status).end(body);
const reset: RequestListener = ({ socket }) => void socket.destroy();

function lease(value: string): RequestListener {
  const metadata = { resourceVersion: '1', annotations: { 'bellwether/witness': value } };
  return reply(200, JSON.stringify({ kind: 'Lease', metadata }));
}

interface ServerKeys {
  key: string;
  cert: string;
  ca: string;
}

let keys: ServerKeys;

const serve = (...replies: RequestListener[]) => serveWith(keys, replies);

async function serveWith(keys: ServerKeys, replies: RequestListener[]) {
  const seen = { methods: [] as unknown[], connections: 0 };
  const server = createServer(keys, (request, response) => {
    seen.methods.push(request.method);
    replies.shift()!(request, response);
  });
  server.on('connection', () => (seen.connections += 1));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const directory = scratchDirectory({ namespace: 'team', token: 'old', 'ca.crt': keys.ca });
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const write = (file: string, text: string): void => writeFileSync(join(directory, file), text);
  const options = { name: 'w', server: url, directory };
  return { witness: kubernetesWitness(options), options, seen, write };
}

describe.skipIf(whyNoCertificates())(titled('the Kubernetes witness', whyNoCertificates()), () => {
  beforeAll(() => {
    const authority = new CertificateAuthority();
    keys = { ...authority.issue(['127.0.0.1']), ca: authority.certificate };
  });

  it('sends one request for each call, on one connection', async () => {
    const { witness, seen } = await serve(lease('a'), lease('b'), lease('c'));
    await read(witness);
    await set(witness, 'a', 'b');
    await set(witness, 'b', 'c');
    expect(seen).toEqual({ methods: ['GET', 'PUT', 'PUT'], connections: 1 });
  });

  it('repeats a write on a stale connection, but never denies one that may have happened', async () => {
    const { witness } = await serve(lease('a'), reset, lease('b'), reset, reply(409));
    await read(witness);
    expect(await set(witness, 'a', 'b')).toBe(true);
    await expect(set(witness, 'b', 'c')).rejects.toThrow('before a write was answered');
  });

  it('uses a token that was rotated during the request', async () => {
    const { witness, write } = await serve(
      (request, response) => {
        write('token', 'new');
        reply(401)(request, response);
      },
      (request, response) => lease(request.headers.authorization!)(request, response),
    );
    expect(await read(witness)).toBe('Bearer new');
  });

  it('trusts only the current authority', async () => {
    const { witness, write } = await serve(lease('a'));
    write('ca.crt', new CertificateAuthority('other').certificate);
    await expect(read(witness)).rejects.toThrow('ca.crt');
    write('ca.crt', keys.ca);
    expect(await read(witness)).toBe('a');
  });

  it('trusts an intermediate CA without its root, but not its siblings or its root', async () => {
    const root = new CertificateAuthority('root');
    const issuing = new CertificateAuthority('issuing', root);
    const readFrom = async (issuer: CertificateAuthority) => {
      const { key, cert } = issuer.issue(['127.0.0.1']);
      const own = { key, cert: cert + issuer.certificate, ca: issuing.certificate };
      return await read((await serveWith(own, [lease('a')])).witness);
    };
    expect(await readFrom(issuing)).toBe('a');
    await expect(readFrom(new CertificateAuthority('sibling', root))).rejects.toThrow('ca.crt');
    await expect(readFrom(root)).rejects.toThrow('ca.crt');
  });

  it("does not fall back to the system's CAs if its file is empty", async () => {
    const { options, seen, write } = await serve(lease('a'));
    write('system.pem', keys.ca);
    write('ca.crt', '');
    const library = new URL('../../dist/index.js', import.meta.url).href;
    const program = `
      import { kubernetesWitness } from ${JSON.stringify(library)};
      await kubernetesWitness(${JSON.stringify(options)}).read({ signal: AbortSignal.timeout(20_000) });`;
    const env = { ...process.env, NODE_EXTRA_CA_CERTS: join(options.directory, 'system.pem') };
    const run = promisify(execFile)(process.execPath, ['--input-type=module', '-e', program], {
      env,
    });
    await expect(run).rejects.toMatchObject({
      stderr: expect.stringContaining('ca.crt') as string,
    });
    expect(seen).toEqual({ methods: [], connections: 1 });
  });

  it('abandons a silent connection', async () => {
    const caller = new AbortController();
    const { witness } = await serve(() => caller.abort(new Error('late')), lease('a'));
    await expect(read(witness, caller.signal)).rejects.toThrow('late');
    expect(await read(witness)).toBe('a');
  });

  it.each([
    ["a proxy's 404", reply(404, 'no route'), '404 (not a Kubernetes reply)'],
    ['another object', reply(200, '{}'), '200 (not a Kubernetes reply)'],
    ['a huge reply', reply(200, ' '.repeat(3e6)), 'exceeds'],
  ])('does not take %s for a missing record', async (_, listener, message) => {
    await expect(read((await serve(listener)).witness)).rejects.toThrow(message);
  });
});
