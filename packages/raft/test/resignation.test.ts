import { expect, it } from 'vitest';
import { LoneNode } from './support/lone-node.ts';
import { bytes } from './support/render.ts';

it('a leader that loses its vote hands over although a write is unacknowledged', () => {
  const lone = new LoneNode({ voters: [1, 2, 3, 4] }).lead();
  lone.node.changeMembership({ voters: [2, 3, 4], learners: [1] });
  const { lastIndex: joint } = lone.work().node;
  const { lastIndex: final } = lone.accept(3, joint).accept(4, joint).node;
  lone.node.propose(bytes('x'));
  lone.work().accept(3, final).accept(4, final);
  const handOver = lone.take().find(({ type }) => type === 'HandOver');
  expect(handOver).toMatchObject({ successor: 3, lastIndex: final + 1 });
});
