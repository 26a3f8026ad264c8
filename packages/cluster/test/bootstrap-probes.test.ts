import { expect, it } from 'vitest';
import { transports } from './transports.ts';

function emptyNode() {
  const excludedBy: number[] = [];
  const onExcluded = (peer: number): void => void excludedBy.push(peer);
  return { excludedBy, bootstrap: { mayBootstrap: true, onExcluded } };
}

it('an empty node finds a peer with a higher id that does not know it', async () => {
  const { start, logged } = await transports(2);
  const { bootstrap, excludedBy } = emptyNode();
  await start(1, { bootstrap });
  await start(2, {}, []);
  await logged('1: node 2: refused');
  expect(excludedBy).toEqual([2]);
});

it('two empty nodes that start at once open one connection', async () => {
  const { start, connected, events } = await transports(2);
  const histories = { claim: () => '', refusalOf: () => undefined, onConnected: () => undefined };
  const options = { bootstrap: emptyNode().bootstrap, histories };
  await connected(...(await Promise.all([start(1, options), start(2, options)])));
  expect(events).toEqual(['1: accepted node 2', '2: connected to node 1']);
});
