/* A supervisor on a machine of its own, so that the clients of this process are remote. */
import { once } from 'node:events';
import { Agent } from 'node:http';
import { connect } from 'node:net';
import { fileURLToPath } from 'node:url';
import { Network, runToEnd, ServerProcess, titled, whyNoNetworks } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { BELLWETHER, call } from './supervisors.ts';

const PROGRAM = fileURLToPath(new URL('programs/echo-peer.mjs', import.meta.url));
const [HTTP, TCP, PROXY] = [8080, 8081, 8082];
const PORTS = [`${HTTP}:3000`, `${TCP}:3001/tcp`, `${PROXY}:3002/proxy`];
const FORGED = 'forged';
const CLAIMS = Object.fromEntries(
  `X-Forwarded-For X-Forwarded-Host X-Forwarded-Proto X_Forwarded_Host X-Forwarded-User Forwarded
   X-Real-IP True-Client-IP CF-Connecting-IP X-Original-Forwarded-For Remote-User`
    .split(/\s+/)
    .map((name) => [name, FORGED]),
);

type Seen = Record<string, string>;

const WHY_NOT = whyNoNetworks();

describe.skipIf(WHY_NOT)(titled('clients on another machine', WHY_NOT), () => {
  let network: Network;
  let host: string;
  beforeAll(() => {
    network = Network.create(1);
    host = network.addressOf(1);
  });
  afterAll(() => network.destroy());

  async function onMachine(...command: readonly [string, ...string[]]): Promise<string> {
    const { code, output } = await runToEnd(network.commandOn(1, command));
    expect(code, output).toBe(0);
    return output;
  }

  function launch(programHost: string, ...flags: readonly string[]): ServerProcess {
    const run = ['run', ...PORTS.flatMap((it) => ['--port', it]), ...flags];
    const command = [...BELLWETHER, ...run, '--', 'node', PROGRAM] as const;
    const supervisor = new ServerProcess(network.commandOn(1, command), { HOST: programHost });
    onTestFinished(async () => void (await supervisor.end('SIGTERM')));
    return supervisor;
  }

  async function start(programHost: string, ...flags: readonly string[]): Promise<ServerProcess> {
    const supervisor = launch(programHost, ...flags);
    await supervisor.waitForOutput(/is ready/);
    return supervisor;
  }

  async function seen(headers: Seen = {}, agent: Agent | false = false): Promise<Seen> {
    return JSON.parse((await call(HTTP, '/', { host, headers, agent })).body) as Seen;
  }

  async function seenLocally(headers: Seen = {}): Promise<Seen> {
    const request = `fetch('http://127.0.0.1:${HTTP}', { headers: ${JSON.stringify(headers)} })`;
    const script = `console.log(await (await ${request}).text())`;
    return JSON.parse(await onMachine(process.execPath, '-e', script)) as Seen;
  }

  async function peerOn(port: number): Promise<string> {
    const socket = connect(port, host);
    const [line] = (await once(socket, 'data')) as [Buffer];
    await once(socket.end(), 'close');
    return String(line).trim();
  }

  it('do not pass as local, and claim nothing, while a local proxy keeps its fields', async () => {
    await start('127.0.0.1');
    const client = network.addressOf('clients');
    const fields = await seen(CLAIMS);
    expect(JSON.stringify(fields)).not.toContain(FORGED);
    expect(fields).toMatchObject({ peer: host, 'x-forwarded-for': client, 'x-real-ip': client });
    for (const port of [TCP, PROXY]) expect(await peerOn(port)).toBe(host);

    const lowerCase = Object.keys(CLAIMS).map((name) => [name.toLowerCase(), FORGED]);
    const local = await seenLocally(CLAIMS);
    expect(local).toMatchObject({ ...Object.fromEntries(lowerCase), peer: '127.0.0.1' });
  });

  it('never share a connection to the program with a local client', async () => {
    await start('127.0.0.1');
    const agent = new Agent({ keepAlive: true });
    onTestFinished(() => agent.destroy());
    const script = `for (;;) console.log(await (await fetch('http://127.0.0.1:${HTTP}')).text())`;
    const busy = new ServerProcess(network.commandOn(1, [process.execPath, '-e', script]));
    onTestFinished(async () => void (await busy.end('SIGKILL')));
    await busy.waitForOutput(/peer/);
    for (let count = 0; count < 100; count++) expect((await seen({}, agent))['peer']).toBe(host);
    expect(busy.output).not.toContain(`"peer":"${host}"`);
  });

  it('choose no X-Real-IP behind a trusted proxy that only extends X-Forwarded-For', async () => {
    await start('127.0.0.1', '--trust-proxy', network.addressOf('clients'));
    const stated = { 'x-forwarded-for': `${FORGED}, 203.0.113.9`, 'x-forwarded-proto': 'https' };
    const fields = await seen({ ...stated, 'X-Real-IP': FORGED, X_Forwarded_Proto: FORGED });
    expect(fields).toMatchObject({ 'x-real-ip': '203.0.113.9', 'x-forwarded-proto': 'https' });
    expect(fields).not.toHaveProperty('x_forwarded_proto');
    expect(fields['peer']).toBe(host);
  });

  it("reach a program on ::1 from the machine's IPv6 address", async () => {
    const address = ['fd00::1/128', 'dev', 'eth0'];
    await onMachine('ip', 'address', 'add', ...address, 'nodad');
    onTestFinished(async () => void (await onMachine('ip', 'address', 'del', ...address)));
    await start('::1');
    expect([(await seen())['peer'], await peerOn(TCP)]).toEqual(['fd00::1', 'fd00::1']);
  });

  it('fail the start of a program on ::1 if the machine has no other IPv6 address', async () => {
    const supervisor = launch('::1');
    await supervisor.waitForEnd();
    expect(supervisor.output).toMatch(/only with IPv6.*make it listen on 127\.0\.0\.1/);
    expect(supervisor.exitCode).toBe(1);
  });

  it('do not get the program restarted while the supervisor has no port for a check', async () => {
    const supervisor = await start('127.0.0.1', '--unhealthy-after', '1s', '--wait-timeout', '3s');
    const reserve = (ports: string) =>
      onMachine('sh', '-c', `echo ${ports} >/proc/sys/net/ipv4/ip_local_reserved_ports`);
    await reserve('1024-65535');
    onTestFinished(async () => void (await reserve('')));
    // The request waits for longer than the checks may fail.
    expect((await call(HTTP, '/', { host })).status).toBe(503);
    await supervisor.waitForOutput(/run out of ports/);
    await reserve('');
    expect((await seen())['peer']).toBe(host);
    expect(supervisor.output).not.toMatch(/unhealthy|failed a health check/);
  });

  it("take none of the machine's ports with their short connections", async () => {
    const range = (ports: string) => onMachine('sysctl', `net.ipv4.ip_local_port_range=${ports}`);
    await range('40000 40199');
    onTestFinished(async () => void (await range('32768 60999')));
    await start('127.0.0.1', '--wait-timeout', '10s');
    // The kernel lets a connection reuse a port after a second, and `bind` after a minute.
    for (let count = 0; count < 600; count++) expect(await peerOn(TCP)).toBe(host);
  });
});
