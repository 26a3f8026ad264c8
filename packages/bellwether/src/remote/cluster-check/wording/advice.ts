/* Remedies that several problems have in common. */
import type { Voice } from './voice.ts';

export const RECOVERY_PAGE = 'docs/operating/recovery.md';
const WITNESS_PAGE = 'docs/operating/witness.md';

export const LAG_ADVICE =
  'it may be catching up after a restart; otherwise its disk, CPU or network is too slow';

/** For a lost quorum when there is no node to start. */
export const ALL_RUNNING = 'all voters are running: check their logs for a full or stalled disk';

/** Its process may be running, but under discovery it has another id. */
export const IF_DATA_IS_LOST = `One that has lost its data directory cannot vote, even if it runs: see ${RECOVERY_PAGE}`;

export const BLOCKED_ADVICE = `waiting does not help: see ${RECOVERY_PAGE}`;

export const WITNESS_ADVICE = `until this is fixed, two voters tolerate no failure: see ${WITNESS_PAGE}`;

export const makeRoom = ({ noun }: Voice): string =>
  `free up space (or inodes), or enlarge the disk: the ${noun} then resumes by itself`;

/** For a voter that the witness does not allow to lead. */
export const refusalAdvice = ({ noun }: Voice): string =>
  `start or reconnect the ${noun} with the latest data; if that is lost for good, see ${WITNESS_PAGE}#when-a-replica-waits`;

export const ifLost = (group: string): string =>
  `if the group is lost for good, back up any surviving copy (${RECOVERY_PAGE}), then ` +
  `run "bellwether groups remove ${group} --yes" as a super user`;
