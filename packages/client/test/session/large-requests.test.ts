import { ErrorCode, OpCode } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import type { Received } from '../support/fake-server.ts';
import {
  connectForLong,
  failure,
  make,
  one,
  statesOf,
  useTwoServers,
  world,
} from '../support/two-servers.ts';

useTwoServers();

const LIMIT = 0xf_ffff;
/** xid, op code, the path `/a` and its length, the length of the data, and the version. */
const SET_DATA_BYTES = 8 + 6 + 4 + 4;

/** Makes the server close the connection after a longer request, as real servers do. */
function takeAtMost(bytes: number): void {
  one.react = ({ body }: Received) => (body.length + 8 > bytes ? 'close' : 'answer');
}

describe('a request that exceeds the size limit', () => {
  it('is not sent, reports its size and the limit, and does not affect other requests', async () => {
    const client = await connectForLong();
    const states = statesOf(client);
    const data = Buffer.alloc(LIMIT - SET_DATA_BYTES + 1);
    const before = client.getData('/before');
    const error = await failure(client.setData('/a', data));
    expect(error).toMatchObject({ code: 'tooLarge', path: '/a', operation: 'setData' });
    expect(error).toMatchObject({ retryable: false, indeterminate: false });
    expect(error.message).toContain('1048576 bytes');
    expect(error.message).toContain('1048575');
    expect((await failure(client.create('/b', data))).code).toBe('tooLarge');
    expect((await failure(client.multi().create('/b', data).commit())).code).toBe('tooLarge');
    await client.setData('/a', data.subarray(1));
    await before;
    expect(states).toEqual([]);
    expect(one.opCodes).toEqual([OpCode.getData, OpCode.setData]);
  });

  it('is sent if a higher limit is configured', async () => {
    const client = await connectForLong('one', { requestBytesMax: 20_000 });
    expect((await failure(client.setData('/a', Buffer.alloc(20_000)))).code).toBe('tooLarge');
    await client.setData('/a', Buffer.alloc(20_000 - SET_DATA_BYTES));
  });

  it('is rejected as a credential, since credentials are sent on every connection', async () => {
    const auth = Buffer.alloc(LIMIT);
    const client = await connectForLong();
    expect((await failure(client.addAuth('digest', auth))).code).toBe('tooLarge');
    expect(() => make('one', { auth: [{ scheme: 'digest', auth }] })).toThrow(/the limit is/);
    expect(one.opCodes).toEqual([]);
  });
});

describe('a server with a lower limit than usual', () => {
  it('may reply with an error, which is reported as tooLarge with the size', async () => {
    const client = await connectForLong();
    one.react = () => ({ error: ErrorCode.marshallingError });
    const error = await failure(client.setData('/a', Buffer.alloc(5_000 - SET_DATA_BYTES)));
    expect(error).toMatchObject({ code: 'tooLarge', retryable: false, indeterminate: false });
    expect(error.message).toContain("5000 bytes, more than the server's jute.maxbuffer");
    expect((await failure(client.setData('/a', 'x'))).code).toBe('marshallingError');
  });

  it('may close the connection, which is tooLarge only if it keeps happening, and blocks nothing', async () => {
    const client = await connectForLong();
    takeAtMost(200_000);
    await client.setData('/a', Buffer.alloc(100_000));
    const data = Buffer.alloc(300_000);
    const lost = { code: 'connectionLoss', retryable: true, indeterminate: true };
    for (let i = 0; i < 5; i++) {
      expect(await failure(client.setData('/a', data))).toMatchObject(lost);
      await world.advance(3_000);
      await client.setData('/s', 'x');
    }
    const error = await failure(client.setData('/a', data));
    expect(error).toMatchObject({ code: 'tooLarge', retryable: false, indeterminate: true });
    expect(error.message).toContain('their jute.maxbuffer is probably lower');
    takeAtMost(400_000);
    await world.advance(3_000);
    await client.setData('/a', data);
    expect(await failure(client.setData('/a', Buffer.alloc(500_000)))).toMatchObject(lost);
  });

  it('is not sent an oversized read repeatedly', async () => {
    const client = await connectForLong();
    takeAtMost(100_000);
    const reads = Array.from({ length: 2_000 }, (_, i) => `/${'x'.repeat(100)}${i}`);
    const reading = failure(
      client.multiRead(reads.map((path) => ({ read: 'data', path }) as const)),
    );
    await world.advance(9_000);
    expect(await reading).toMatchObject({ code: 'tooLarge', indeterminate: false });
    expect(one.opCodes).toEqual(Array(6).fill(OpCode.multiRead));
    expect(client.state).toBe('connected');
  });

  it('receives watch restoration in batches that fit', async () => {
    const client = await connectForLong();
    const paths = Array.from({ length: 300 }, (_, i) => `/${'x'.repeat(1_000)}${i}`);
    await Promise.all(paths.map((path) => client.getData(path, { onWatch: () => undefined })));
    takeAtMost(20_000);
    one.disconnect();
    await world.advance(10_000);
    expect(client.state).toBe('connected');
    await client.sync();
  });
});

it('a connection loss is not blamed on a short request, or on a size that worked before', async () => {
  const client = await connectForLong();
  const data = Buffer.alloc(300_000);
  await client.setData('/a', data);
  one.react = () => 'ignore';
  const writes = [client.setData('/a', data), client.setData('/a', 'x')].map(failure);
  await world.advance(0);
  one.disconnect();
  for (const write of writes) {
    expect(await write).toMatchObject({ code: 'connectionLoss', retryable: true });
  }
});
