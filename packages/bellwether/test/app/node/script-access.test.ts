import { greetAsScript, SecureSockets } from '@bellwether/cluster/internal';
import {
  CertificateAuthority,
  findFreePortBlock,
  titled,
  whyNoCertificates,
} from '@bellwether/testbed';
import { describe, expect, it, vi } from 'vitest';
import { EmbeddedBackend } from '../../../src/app/embedded/embedded-backend.ts';
import { type Platform, REAL_PLATFORM } from '../../../src/app/embedded/platform.ts';
import { connectToCluster } from '../../../src/app/join-cluster.ts';
import { loggerFor } from '../../../src/app/log.ts';
import { type JoinOptions, settingsOf } from '../../../src/app/options.ts';

const secret = 'the secret of these tests';

async function startReplica(given: JoinOptions, platform: Partial<Platform> = {}) {
  const port = await findFreePortBlock(2);
  const options = {
    discovery: `127.0.0.1:${port}`,
    log: false,
    closeOnSignals: false,
    ...given,
  } as const;
  const backend = await EmbeddedBackend.start(
    settingsOf(options, {}),
    { id: 'a', name: 'a' },
    loggerFor(false),
    { ...REAL_PLATFORM, ...platform },
  );
  return {
    tolerance: () => backend.failuresTolerated,
    connect: (more: object = {}) =>
      connectToCluster({ ...options, discovery: `localhost:${port}`, ...more }),
    async greet(security: { secrets?: string[] }, script: object) {
      const socket = await new SecureSockets(security).connect('127.0.0.1', port);
      return (await greetAsScript(socket, script).finally(() => socket.destroy()))?.script;
    },
    [Symbol.asyncDispose]: () => backend.close(),
  };
}

describe.concurrent('a replica', { timeout: 60_000 }, () => {
  it('without a secret refuses all scripts', async () => {
    await using replica = await startReplica({});
    await expect(replica.connect({ secret })).rejects.toThrow('BELLWETHER_SECRET');
    const welcome = await replica.greet({}, { version: 1, service: 'admin' });
    expect(welcome).toMatchObject({ refusal: { code: 'WRONG_SECRET' } });
  });

  it.skipIf(whyNoCertificates())(
    titled('admits the certificates of its authority', whyNoCertificates()),
    async () => {
      const [own, other] = [new CertificateAuthority(), new CertificateAuthority()];
      const tlsOf = (by: CertificateAuthority) => ({
        material: { ...by.issue(['shop']), ca: [own.certificate, by.certificate] },
      });
      await using replica = await startReplica({ tls: tlsOf(own) });
      await using script = await replica.connect();
      expect(script.client.state).toBe('connected');
      await expect(replica.connect({ tls: tlsOf(other) })).rejects.toMatchObject({
        code: 'WRONG_SECRET',
      });
    },
  );

  it('that only answers probes is reported as too old', async () => {
    const createNode: Platform['createNode'] = ({ scripts: _scripts, ...options }) =>
      REAL_PLATFORM.createNode(options);
    await using replica = await startReplica({ secret }, { createNode });
    await expect(replica.connect()).rejects.toMatchObject({ code: 'VERSION_NOT_SUPPORTED' });
  });

  it('that is full still serves the command line, in the version that it knows', async () => {
    const processLimits = () => ({ ...REAL_PLATFORM.processLimits!(), descriptors: 4 });
    await using replica = await startReplica({ secret }, { processLimits });
    await using _first = await replica.connect();
    await expect(replica.connect({ connectTimeoutMs: 2000 })).rejects.toThrow('limit of 1 ');
    const greet = (version: number) =>
      replica.greet({ secrets: [secret] }, { version, service: 'admin' });
    expect(await greet(1)).toEqual({
      version: 1,
      sessionTimeoutMs: 5000,
      isDurable: false,
      lacksDisk: true,
    });
    expect(await greet(2)).toMatchObject({ refusal: { code: 'VERSION_NOT_SUPPORTED' } });
  });

  it('without a disk would outwait the locks of a script before a restart', async () => {
    let holdMs: { readonly cutOff: number } | undefined;
    const createNode: Platform['createNode'] = (options) => {
      holdMs = options.holdMs;
      return REAL_PLATFORM.createNode(options);
    };
    await using replica = await startReplica({ secret }, { createNode });
    expect(holdMs?.cutOff).toBe(1100);
    await using script = await replica.connect({ sessionTimeoutMs: 60_000 });
    expect([holdMs?.cutOff, script.client.sessionTimeoutMs]).toEqual([5000, 5000]);
  });

  it('among three voters would outwait them without having seen a script', async () => {
    const first = await findFreePortBlock(6);
    const ports = [first, first + 2, first + 4];
    const discovery = ports.map((port) => `127.0.0.1:${port}`);
    const holds: ({ readonly cutOff: number } | undefined)[] = [];
    const createNode: Platform['createNode'] = (options) => {
      holds.push(options.holdMs);
      return REAL_PLATFORM.createNode(options);
    };
    const replicas = await Promise.all(
      ports.map((port) =>
        startReplica({ secret, discovery, port, probationMs: 0 }, { createNode }),
      ),
    );
    try {
      await vi.waitFor(
        () => expect(replicas.map((it) => it.tolerance())).toEqual([1, 1, 1]),
        50_000,
      );
      expect(holds.map((it) => it?.cutOff)).toEqual([5000, 5000, 5000]);
    } finally {
      await Promise.all(replicas.map((it) => it[Symbol.asyncDispose]()));
    }
  });
});
