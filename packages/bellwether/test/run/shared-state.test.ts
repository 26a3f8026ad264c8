import { expect, it } from 'vitest';
import { holderAmong, type Replica, withoutPredecessors } from '../../src/run/shared-state.ts';

const replica = (id: string, address?: string, tenure?: number) =>
  ({ id, name: id, address, ...(tenure && { stage: 'running', tenure }) }) as Replica;

it('does not take a replica for the holder once a later one has its host and port', () => {
  const [old, other] = [replica('old', 'x@app1:7400', 7), replica('other', 'y@app1:7402')];
  expect(holderAmong(withoutPredecessors([old, other]))).toBe(old);
  const successor = replica('new', 'z@app1:7400');
  expect(withoutPredecessors([old, other, successor])).toEqual([other, successor]);
});

it('keeps replicas that have no address', () => {
  const replicas = [replica('a'), replica('b')];
  expect(withoutPredecessors(replicas)).toEqual(replicas);
});
