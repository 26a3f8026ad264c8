import { realTime } from '@bellwether/basics';
import { systemClock } from '../../shared/clock.ts';
import type { ConsensusChannel } from './consensus-channel.ts';

/** The service's event loop in production, common to both kinds of channel. */
export abstract class EventLoop implements Pick<ConsensusChannel, 'soon' | 'every'> {
  soon(action: () => void): void {
    systemClock.soon(action);
  }

  every(intervalMs: number, action: () => void): () => void {
    const timer = realTime.setInterval(action, intervalMs);
    return () => realTime.clearTimeout(timer);
  }
}
