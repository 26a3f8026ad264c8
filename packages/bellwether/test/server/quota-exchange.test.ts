import type { NodeStatus } from '@bellwether/cluster';
import type { Consensus } from '@bellwether/cluster/internal';
import { describe, expect, it, vi } from 'vitest';
import type { Logger } from '../../src/common/log/logger.ts';
import { MessageKind, numbersMessage, PeerMessages } from '../../src/node/peer-messages.ts';
import { NO_BUDGETS } from '../../src/node/resources/budgets.ts';
import { NodeResources } from '../../src/node/resources/node-resources.ts';
import { QuotaExchange, REPEAT_TICKS } from '../../src/node/resources/quota-exchange.ts';

describe('the exchange of quotas', () => {
  it('repeats its question until the peer has answered', () => {
    const resources = new NodeResources({ ...NO_BUDGETS, data: 1_000 }, {} as Logger, () => 0);
    const consensus = { sendTo: vi.fn(), sendToPeers: vi.fn() };
    const messages = new PeerMessages();
    const exchange = new QuotaExchange(resources, consensus as unknown as Consensus, messages);
    const status = { peers: [{ nodeId: 2, connected: true }] } as unknown as NodeStatus;
    const passInterval = (): void => {
      for (let tick = 0; tick < REPEAT_TICKS; tick++) exchange.tick(status);
    };
    const question = [2, numbersMessage(MessageKind.quota, 1_000, 0, 0, 1)];

    passInterval();
    expect(consensus.sendTo.mock.calls).toEqual([question, question]);

    messages.dispatch(2, numbersMessage(MessageKind.quota, 600, 0, 0, 0));
    passInterval();
    expect(consensus.sendTo).toHaveBeenCalledTimes(2);
    expect(resources.limits.data).toBe(600);
  });
});
