import { describe, expect, it } from 'vitest';
import { healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../src/remote/cluster-check/configuration-text.ts';
import { resizeObstacle, restartObstacle } from '../../src/remote/cluster-check/resize-verdict.ts';
import { answerOf, configurationOf, silence, viewOf } from './support.ts';

const FIVE = [1, 2, 3, 4, 5];

function fiveWithout(...down: number[]) {
  const view = { configuration: configurationOf(FIVE), voters: FIVE, peers: [] };
  const answers = FIVE.map((id) => (down.includes(id) ? silence(id) : answerOf(id, view)));
  return healthIn({ list: memberListOf(viewOf(1, view)), answers });
}

describe('a change of size', () => {
  it('removes voters, alive or dead, only while the remaining ones are healthy', async () => {
    expect(resizeObstacle(await fiveWithout(), [1, 2, 3])).toBeUndefined();
    expect(resizeObstacle(await fiveWithout(4, 5), [1, 2, 3])).toBeUndefined();
    expect(resizeObstacle(await fiveWithout(2), [1, 2, 3])?.reason).toContain('node 2 does not');
  });

  it('adds nodes whenever there is a leader', async () => {
    expect(resizeObstacle(await fiveWithout(2), [...FIVE, 6, 7])).toBeUndefined();
    expect(resizeObstacle(await fiveWithout(...FIVE), [...FIVE, 6, 7])).toBeDefined();
  });

  it('does not replace all voters', async () => {
    expect(resizeObstacle(await fiveWithout(), [6, 7, 8])?.reason).toContain('none of the voters');
  });

  it('lets a restart begin with the node that is down, and with no other', async () => {
    expect(restartObstacle(await fiveWithout(5), FIVE, undefined)).toBeUndefined();
    expect(restartObstacle(await fiveWithout(2), FIVE, undefined)?.reason).toContain('node 2');
    expect(restartObstacle(await fiveWithout(2), FIVE, 0)).toBeUndefined();
  });
});
