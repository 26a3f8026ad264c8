import { expect, it } from 'vitest';
import type { RunApp } from '../../src/run/shared-state.ts';
import { switchOver } from '../../src/run/switchover.ts';

const member = (id: string, name: string, address: string, more = {}) => ({
  id,
  name,
  metadata: { run: { address: `${id}@${address}`, ...more } },
});

const ACTIVE = member('1', 'a', 'one:7401', { stage: 'running', tenure: 5 });

function switchToB(members: readonly object[]): Promise<unknown> {
  const app = { members: { list: () => members } } as unknown as RunApp;
  return switchOver(app, { target: 'b', timeoutMs: 1_000, onProgress: () => undefined });
}

it('a name means the latest start of a replica whose earlier one is still listed', async () => {
  const obstacle = { name: 'dataCopying', what: 'is the new one', advice: 'wait' };
  const members = [
    ACTIVE,
    member('2', 'b', 'two:7401'),
    member('3', 'b', 'two:7401', { obstacle }),
  ];
  await expect(switchToB(members)).rejects.toThrow('b is the new one: wait');
});

it('a name that two replicas have is refused with their addresses', async () => {
  const members = [ACTIVE, member('2', 'b', 'two:7401'), member('3', 'b', 'three:7401')];
  await expect(switchToB(members)).rejects.toThrow(/choose among three:7401, two:7401$/);
});
