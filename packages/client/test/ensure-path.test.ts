import { ErrorCode, OpCode } from '@bellwether/protocol';
import { expect, it } from 'vitest';
import { client, loseAnswerOf, server, tree, useTree, world } from './support/one-tree.ts';

useTree();

it('sends one request for an existing path of any depth', async () => {
  await client.ensurePath('/a/b/c/d');
  expect(tree.has('/a/b/c/d')).toBe(true);
  server.received.length = 0;
  await client.ensurePath('/a/b/c/d');
  expect(server.opCodes).toEqual([OpCode.exists]);
});

it('succeeds despite connection losses and concurrent deletions', async () => {
  loseAnswerOf(OpCode.create2, () => tree.remove('/a'));
  const ensuring = client.ensurePath('/a/b/c');
  await world.advance(1_000);
  await ensuring;
  expect(tree.has('/a/b/c')).toBe(true);
});

it.each(['noAuth', 'noNode'] as const)('gives up if it always receives %s', async (code) => {
  const { react } = server;
  server.react = (received) =>
    received.opCode === OpCode.create2 ? { error: ErrorCode[code] } : react(received);
  await expect(client.ensurePath('/a/b')).rejects.toMatchObject({ code, path: '/a' });
});
