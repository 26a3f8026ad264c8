import type { SavedGroup } from '@bellwether/cluster/internal';
import { zxidText } from '@bellwether/zookeeper-files';
import { formatDuration } from '../../common/text/duration.ts';
import { textTable } from '../../common/text/text-table.ts';
import type { Affected, Losses } from '../../tools/backup/losses.ts';
import type { BackupSummary } from '../../zookeeper/backup-format/backup-reader.ts';

type Rows = readonly (readonly string[])[];

const FUZZY =
  'ZooKeeper wrote this file while its tree was changing, so it has only some of the writes from that time';
const ROOT_ACL = 'the ACL of / changes, and with it who may back up and restore';

export const counted = (count: number, what: string): string =>
  `${count.toLocaleString('en-US')} ${what}${count === 1 ? '' : 's'}`;

/** Describes what a restore will do. `losses` is absent for a restore into new nodes. */
export function planText(backup: BackupSummary, losses?: Losses): string {
  const rows = [
    ['backup', stateText(backup)],
    ...(backup.sessions + backup.ephemerals === 0 ? [] : [['left out', ownedText(backup)]]),
    ...(losses === undefined ? [] : lossRows(losses)),
    ...(backup.digest === 'differs' ? [['note', FUZZY]] : []),
  ];
  return `${textTable(rows).join('\n')}\n`;
}

export function planFields(backup: BackupSummary, losses?: Losses): object {
  const present = losses && { ...losses.present, zxid: zxidText(losses.present.zxid) };
  return { backup: { ...backup, zxid: zxidText(backup.zxid) }, ...losses, present };
}

function lossRows({ present, deleted, changed, created, rootAclChanges }: Losses): Rows {
  return [
    ['cluster', stateText(present)],
    ['to delete', affectedText(deleted)],
    ['to change', affectedText(changed)],
    ['to create', affectedText(created)],
    ['to end', ownedText(present)],
    ...(rootAclChanges ? [['note', ROOT_ACL]] : []),
  ];
}

function stateText({ znodes, zxid, newestMs }: BackupSummary): string {
  const ageMs = Math.max(0, Date.now() - newestMs);
  const age = newestMs === 0 ? '' : `, newest data ${formatDuration(ageMs)} old`;
  return `${counted(znodes, 'znode')} at zxid ${zxidText(zxid)}${age}`;
}

const ownedText = ({ sessions, ephemerals }: BackupSummary): string =>
  `${counted(sessions, 'session')} with ${counted(ephemerals, 'ephemeral')}`;

export function affectedText({ count, paths }: Affected): string {
  if (count === 0) return 'nothing';
  const named = paths.join(', ').replaceAll(/\p{Cc}/gu, '?');
  return `${counted(count, 'znode')}: ${named}${count > paths.length ? ', ...' : ''}`;
}

export function startReplicasText(groups: readonly SavedGroup[]): string {
  const setting = groups.some(({ kind }) => kind === 'folder') ? '--state-dir' : 'dataDir';
  return (
    `Stop all old replicas. Give every replica a copy of this as its ${setting} before you start ` +
    'any: two with empty ones would start an empty application.'
  );
}
