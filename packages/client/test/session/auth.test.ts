import { ErrorCode, OpCode, writeSaslToken } from '@bellwether/protocol';
import { describe, expect, it } from 'vitest';
import { connect, failure, make, one, useTwoServers, world } from '../support/two-servers.ts';

useTwoServers();

describe('adding a credential', () => {
  it('resolves when the server has accepted it', async () => {
    const client = await connect();
    await client.addAuth('digest', 'ann:secret');
    expect(one.opCodes).toEqual([OpCode.auth]);
  });

  it('rejects and closes the client if the server rejects it', async () => {
    const client = await connect();
    one.react = () => ({ error: ErrorCode.authFailed });
    expect((await failure(client.addAuth('digest', 'x'))).code).toBe('authFailed');
    expect(client.state).toBe('closed');
    expect((await failure(client.addAuth('digest', 'x'))).code).toBe('closed');
  });

  it('times out without a connection, but is still sent later', async () => {
    one.mode = 'refusing';
    const client = make('one');
    const adding = failure(client.addAuth('digest', 'ann:secret', { timeoutMs: 100 }));
    await world.advance(100);
    expect((await adding).code).toBe('operationTimeout');
    one.mode = 'up';
    await world.advance(3_000);
    expect(one.opCodes).toEqual([OpCode.auth]);
  });
});

it('SASL authentication leaves no timer behind', async () => {
  const challenge = Buffer.from('realm="zk",nonce="once",qop="auth",algorithm=md5-sess');
  one.react = ({ opCode }) => {
    if (opCode !== OpCode.sasl) return 'answer';
    return { error: ErrorCode.ok, body: (writer) => writeSaslToken(writer, { token: challenge }) };
  };
  const client = await connect('one', { sasl: { username: 'ann', password: 'secret' } });
  expect(one.opCodes).toEqual([OpCode.sasl, OpCode.sasl]);
  const closing = client.close();
  await world.advance(0);
  await closing;
  expect(world.timerCount).toBe(0);
});

it('failed SASL authentication leaves no timer behind', async () => {
  one.react = ({ opCode }) => (opCode === OpCode.sasl ? { error: ErrorCode.authFailed } : 'answer');
  make('one', { sasl: { username: 'ann', password: 'wrong' } });
  await world.advance(0);
  expect(world.timerCount).toBe(0);
});
