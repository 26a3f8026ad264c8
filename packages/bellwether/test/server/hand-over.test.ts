import { afterEach, describe, expect, it } from 'vitest';
import { TestServer } from './support/test-server.ts';

describe('a hand-over', () => {
  let server: TestServer;
  afterEach(() => server.stop());

  it('is requested from the consensus, and its outcome is described', async () => {
    server = await TestServer.start();
    const { consensus, replica: service } = server;
    const outcomes = [service.handOver(), service.handOver(2)];
    expect(consensus.transfers.map(({ target }) => target)).toEqual([undefined, 2]);
    const [first, second] = consensus.transfers.map(({ requestId }) => requestId);
    service.onTransferOutcome(second!, 'notFit');
    service.onTransferOutcome(first!, 'transferred');
    expect(await Promise.all(outcomes)).toEqual(['handed over', 'not a voter that keeps up']);
  });
});
