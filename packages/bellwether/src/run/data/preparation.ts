import { realpathSync } from 'node:fs';
import { barAio } from '@bellwether/folder';
import { removeStaleLocks } from './lock-files.ts';
import type { ProgramData } from './program-data.ts';

/** Makes the folders fit for a start on this machine. @throws with the reason why they are not */
export async function prepareFolders({ settings, replica }: ProgramData): Promise<void> {
  for (const { path } of settings.folders) {
    if (replica.covers(realpathSync(path)) === 'replicated') continue;
    throw new Error(`${path} leads to another folder than it did: restart this replica`);
  }
  barAio();
  removeStaleLocks(replica);
  replica.detachJournals();
  if (settings.convertsToWal) await replica.convertToWal();
}
