import { setTimeout as sleep } from 'node:timers/promises';
import { isDiskFull } from '@bellwether/storage';
import type { ConsensusOptions } from '../../shared/consensus-options.ts';
import type { OnEvent } from '../../shared/log-note.ts';
import { fullDiskStatus } from './file-watch.ts';
import { REPAIR_LIMITS } from '../../shared/repair/limits.ts';

/** Opens a log, which needs to write, and retries for as long as the disk is full. */
export async function openWhenSpace<Opened>(
  open: () => Opened,
  { selfRepair }: Pick<ConsensusOptions, 'selfRepair'>,
  onEvent: OnEvent,
): Promise<Opened> {
  for (let hasWaited = false; ; hasWaited = true) {
    try {
      const opened = open();
      if (hasWaited) onEvent('the disk has space again', { event: 'diskHasSpace' });
      return opened;
    } catch (error) {
      if (selfRepair === false || !isDiskFull(error)) throw error;
      const { message, finding } = fullDiskStatus(error);
      if (!hasWaited) onEvent(message, { event: 'diskFull', ...(finding && { finding }) });
    }
    await sleep(REPAIR_LIMITS.spaceRetryMs);
  }
}
