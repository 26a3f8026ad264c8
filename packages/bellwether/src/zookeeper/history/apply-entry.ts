import { COMMAND_HEADER_BYTES, commandTimeMs, membersInEntry } from '@bellwether/cluster/internal';
import type { Coordinator, Outcome } from '@bellwether/coordination';
import type { Entry } from '@bellwether/raft';
import { isOfCatalogue } from '../../node/groups/catalogue-format.ts';
import { configurationOf } from '../members/configuration-view.ts';
import { withoutStaleExpiry } from '../sessions/expiry-command.ts';

export interface AppliedCommand {
  readonly timeMs: number;
  readonly payload: Uint8Array;
}

/** Observes the commands of a replay. */
export interface CommandWatcher {
  before(command: AppliedCommand, state: Coordinator): void;
  after(command: AppliedCommand, outcome: Outcome, state: Coordinator): void;
}

/** Applies an entry as a node does, and notes its term and time in `applied`. */
export function applyEntry(
  coordinator: Coordinator,
  { kind, index, term, data }: Entry,
  applied: { lastTerm: number; lastTimeMs: number },
  watcher: CommandWatcher | undefined,
): void {
  applied.lastTerm = term;
  if (kind === 'membership') {
    const members = membersInEntry(data);
    const text = members && configurationOf(members);
    if (members === undefined || text === undefined) return coordinator.skip(index);
    const { version, timeMs } = members;
    return coordinator.configure(index, { version, timeMs, data: text });
  }
  const payload =
    kind === 'command' ? withoutStaleExpiry(data.subarray(COMMAND_HEADER_BYTES), term) : undefined;
  if (payload === undefined || isOfCatalogue(payload)) return coordinator.skip(index);
  const timeMs = commandTimeMs(data);
  applied.lastTimeMs = Math.max(applied.lastTimeMs, timeMs);
  if (watcher === undefined) return void coordinator.apply(index, timeMs, payload, 'none');
  const command = { timeMs, payload };
  watcher.before(command, coordinator);
  const outcome = coordinator.apply(index, timeMs, payload, 'outcome');
  if (outcome !== undefined) watcher.after(command, outcome, coordinator);
}
