import { once } from 'node:events';
import { createServer, type AddressInfo } from 'node:net';
import { writeConnectRequest } from '@bellwether/protocol';
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { ClientRecorder } from '../src/wire/client-recorder.ts';
import { History } from '../src/wire/history.ts';
import { RecordedRuntime } from '../src/wire/recorded-runtime.ts';
import { frame } from './support.ts';

function handshake(sessionId: number, lastZxidSeen: number): Uint8Array {
  const common = { protocolVersion: 0, passwd: new Uint8Array(16), readOnly: false };
  return frame((writer) =>
    writeConnectRequest(writer, { ...common, timeoutMs: 4_000, sessionId, lastZxidSeen }),
  );
}

/** Opens one connection after the other with these bytes. @returns which of them are recorded */
async function recordedOf(
  ...openings: readonly (Uint8Array | 'new client')[]
): Promise<readonly boolean[]> {
  const server = createServer((socket) => socket.once('data', () => socket.end()));
  onTestFinished(() => void server.close());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const target = { host: '127.0.0.1', port: (server.address() as AddressInfo).port };
  const recorder = new ClientRecorder(new History(() => 0), 1);
  const connect = vi.spyOn(recorder, 'connect');
  const runtime = new RecordedRuntime(recorder, () => 0);
  const recorded: boolean[] = [];
  for (const bytes of openings) {
    if (bytes === 'new client') {
      runtime.onNewClient();
      continue;
    }
    connect.mockClear();
    await new Promise((onClosed) => {
      const onConnected = (): void => transport.write(bytes, () => undefined);
      const transport = runtime.dial(target, { onConnected, onData: () => undefined, onClosed });
    });
    recorded.push(connect.mock.calls.length > 0);
  }
  return recorded;
}

describe("the history of our own client's connections", () => {
  it('records the first session, its resumption, and the session after an expiry', async () => {
    const recorded = await recordedOf(handshake(0, 0), handshake(7, 9), handshake(0, 9));
    expect(recorded).toEqual([true, true, true]);
  });

  it('records the first session of a client that replaces a closed one', async () => {
    expect(await recordedOf(handshake(7, 9), 'new client', handshake(0, 0))).toEqual([true, true]);
  });

  it('leaves out four-letter words and the check for restored servers', async () => {
    const [word, check] = [Buffer.from('srvr'), handshake(0, 0)];
    const recorded = await recordedOf(handshake(7, 9), word, check, handshake(7, 9));
    expect(recorded).toEqual([true, false, false, true]);
  });
});
