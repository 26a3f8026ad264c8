import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  CertificateAuthority,
  findFreePorts,
  isInstalled,
  poll,
  ServerProcess,
  whyNoCertificates,
} from '@bellwether/testbed';
import { READY_TIMEOUT_MS } from '../limits.ts';
import { say } from '../program.ts';
import { timeRequests } from './load.ts';
import { HOST, withDirectory } from './trio.ts';

/** The port of each way to the program, by its name in the table. */
export type Ways = Readonly<Record<string, number>>;

const configOf = (bind: string, server: string): string => `
global
  maxconn 400
defaults
  mode http
  option forwardfor
  timeout connect 5s
  timeout client 60s
  timeout server 60s
listen web
  bind ${HOST}:${bind}
  server next ${HOST}:${server}
`;

/** Runs `body` with HAProxy in front of the program, if it is installed. Each hop is a process. */
export function withHaproxy<T>(programPort: number, body: (ways: Ways) => Promise<T>): Promise<T> {
  if (!isInstalled('haproxy')) {
    say('HAProxy is skipped: haproxy is not in the PATH (Debian: apt-get install haproxy)');
    return body({});
  }
  return withDirectory(async (directory) => {
    const { ways, configs } = await layOut(programPort, directory);
    const proxies = configs.map((config, at) => {
      const file = join(directory, `${at}.cfg`);
      writeFileSync(file, config);
      return new ServerProcess(['haproxy', '-db', '-f', file]);
    });
    try {
      for (const port of Object.values(ways)) await untilForwarding(port, proxies);
      return await body(ways);
    } finally {
      await Promise.all(proxies.map((proxy) => proxy.end('SIGKILL')));
    }
  });
}

async function layOut(
  programPort: number,
  directory: string,
): Promise<{ ways: Ways; configs: readonly string[] }> {
  const [single, first, second] = (await findFreePorts(3)) as [number, number, number];
  const ways = { 'HAProxy, one hop': single };
  const configs = [configOf(`${single}`, `${programPort}`)];
  const obstacle = whyNoCertificates();
  if (obstacle !== undefined) {
    say(`HAProxy with TLS is skipped: ${obstacle}`);
    return { ways, configs };
  }
  const authority = new CertificateAuthority();
  const { key, cert } = authority.issue([HOST]);
  const [ca, own] = [join(directory, 'ca.pem'), join(directory, 'own.pem')];
  writeFileSync(ca, authority.certificate);
  writeFileSync(own, cert + key);
  const tls = `ssl crt "${own}" ca-file "${ca}" verify required`;
  configs.push(configOf(`${first}`, `${second} ${tls}`));
  configs.push(configOf(`${second} ${tls}`, `${programPort}`));
  return { ways: { ...ways, 'HAProxy, two hops with TLS': first }, configs };
}

function untilForwarding(port: number, proxies: readonly ServerProcess[]): Promise<unknown> {
  return poll('HAProxy forwards', READY_TIMEOUT_MS, () => {
    const ended = proxies.find((proxy) => !proxy.isRunning);
    if (ended !== undefined) throw new Error(`haproxy has ended:\n${ended.output}`);
    return timeRequests(port, 'GET', 0).catch(() => undefined);
  });
}
