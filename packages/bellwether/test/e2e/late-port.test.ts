import { once } from 'node:events';
import { createServer } from 'node:net';
import { expect, test } from 'vitest';
import { singleNode } from './single-node.ts';

test('a node that becomes leader before it opens its port reports that it is serving', async () => {
  const { port, start } = await singleNode();
  const holder = createServer().listen(port, '127.0.0.1').unref();
  await once(holder, 'listening');
  const node = start();
  await node.waitForOutput(/event=electionTook/);
  holder.close();
  await node.waitForOutput(/serving=true/);
  expect(node.output).toMatch(/event=listening[^]*leadership: this node is the leader/);
});
