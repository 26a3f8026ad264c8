import { join } from 'node:path';
import { CertificateAuthority, TlsFront, whyNoCertificates } from '@bellwether/testbed';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type Outcome, outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { type DevProcess, freePort, READY, startDev } from './dev-process.ts';

const missing = whyNoCertificates();
const title = missing === undefined ? '' : ` (skipped: ${missing})`;

interface Secured {
  readonly dev: DevProcess;
  /** One for each node. */
  readonly fronts: readonly TlsFront[];
  /** Where the files are. */
  readonly directory: string;
}

/** A cluster whose clients must have a certificate. */
async function secured(): Promise<Secured> {
  const authority = new CertificateAuthority();
  const own = authority.issue(['ann']);
  const directory = scratchDirectory({
    'ca.pem': authority.certificate,
    'ann.pem': own.cert,
    'ann.key': own.key,
    'both.pem': `${own.key}${own.cert}`,
  });
  const dev = startDev(scratchDirectory(), await freePort());
  await dev.until(READY);
  const wanting = { requestCert: true, rejectUnauthorized: true, ca: authority.certificate };
  const options = { ...authority.issue(['localhost']), ...wanting };
  const ports = [0, 1, 2].map((offset) => dev.port + offset);
  const fronts = await Promise.all(ports.map((port) => TlsFront.start(port, options)));
  onTestFinished(async () => {
    await Promise.all(fronts.map((front) => front.stop()));
  });
  return { dev, fronts, directory };
}

const serversOf = (fronts: readonly TlsFront[]): string =>
  fronts.map(({ port }) => `localhost:${port}`).join(',');

async function everyCommand({ fronts, directory }: Secured): Promise<void> {
  const flags = ['ca.pem', 'ann.pem', 'ann.key'].map((name) => join(directory, name));
  const with3 = ['--ca', flags[0]!, '--cert', flags[1]!, '--key', flags[2]!];
  const ask = async (...args: readonly string[]): Promise<Outcome> => {
    const outcome = await outcomeOf(...args, '--server', serversOf(fronts), ...with3);
    expect(outcome, args.join(' ')).toMatchObject({ code: 0, err: '' });
    return outcome;
  };
  expect((await ask('create', '/a', 'x')).out).toBe('/a\n');
  expect((await ask('get', '/a')).out).toBe('x');
  expect((await ask('ls', '/')).out).toBe('a\nzookeeper\n');
  expect((await ask('status')).out).toContain('Mode: leader');
  expect((await ask('failovers')).out).toContain('node 3');
  expect((await ask('health', '--timeout', '10000')).out).toMatch(/^healthy: /);
  expect((await ask('members', '--timeout', '10000')).out).toMatch(/^3 .* serving$/m);
  // Its admin servers know only HTTP.
  // It may have been elected at the start.
  expect((await ask('transfer', '--to', '2')).out).toMatch(/^node 2 leads( already)?\n$/);
  expect((await ask('measure', '--for', '500ms', '--json')).out).toContain('"');
}

async function mistakes({ dev, fronts, directory }: Secured): Promise<void> {
  const [server = ''] = serversOf(fronts).split(',');
  const ca = ['--ca', join(directory, 'ca.pem')];
  const own = ['--cert', join(directory, 'both.pem')];
  const plain = `127.0.0.1:${dev.port}`;
  const wrong = `127.0.0.1:${fronts[0]!.port}`;
  const cases: readonly (readonly [readonly string[], RegExp])[] = [
    [['--server', server], /requires TLS on this port: add --tls, or --ca FILE/],
    [['--server', server, ...ca], /requires a client certificate: .*--cert FILE/],
    [['--server', server, ...own], /authority that this client does not know: .*--ca FILE/],
    [['--server', plain, ...ca], /does not use TLS on this port: use its TLS port/],
    [['--server', wrong, ...ca, ...own], /not for 127.0.0.1, but for localhost: use a name/],
  ];
  for (const [args, words] of cases) {
    for (const command of [['get', '/a'], ['status']]) {
      const { code, err } = await outcomeOf(...command, ...args);
      expect({ code, err }, [...command, ...args].join(' ')).toMatchObject({
        code: 1,
        err: expect.stringMatching(words) as string,
      });
    }
  }
}

async function byEnvironment({ fronts, directory }: Secured): Promise<void> {
  vi.stubEnv('BELLWETHER_SERVER', serversOf(fronts));
  vi.stubEnv('BELLWETHER_TLS_CA', join(directory, 'ca.pem'));
  vi.stubEnv('BELLWETHER_TLS_CERT', join(directory, 'both.pem'));
  onTestFinished(() => void vi.unstubAllEnvs());
  expect(await outcomeOf('get', '/a')).toMatchObject({ code: 0, out: 'x' });
}

test.skipIf(missing !== undefined)(
  `every command speaks TLS with its servers${title}`,
  { timeout: 90_000 },
  async () => {
    const cluster = await secured();
    await everyCommand(cluster);
    await mistakes(cluster);
    await byEnvironment(cluster);
  },
);
