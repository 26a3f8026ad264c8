import type { GroupProblems, OfGroups } from '../problem.ts';
import type { Reason } from '../reasons.ts';
import {
  ALL_RUNNING,
  BLOCKED_ADVICE,
  IF_DATA_IS_LOST,
  ifLost,
  LAG_ADVICE,
  refusalAdvice,
} from './advice.ts';
import { groupNames, type Texts, type Voice } from './voice.ts';

export const GROUP_TEXTS: Texts<GroupProblems> = {
  groupNoQuorum: (it, voice) => {
    if (it.removed.length === 0) {
      return { what: `${down(it)}: no quorum, ${votersUp(it)}`, advice: adviceOnQuorum(it, voice) };
    }
    const removed = it.removed.map((node) => voice.name({ node })).join(' and ');
    return {
      what: `${down(it)}: no quorum without ${removed}, which the cluster has removed`,
      advice: `add ${removed} again with "bellwether members add ID HOST:PORT --client PORT", then move the group${lastResort(it)}`,
    };
  },
  groupNoLeader: (it, voice) => ({
    what: `${down(it)}: ${it.node === null ? `no leader, though ${votersUp(it)}` : notServing(it, voice)}`,
    advice: adviceOn(it, voice),
  }),
  groupRefused: (it, voice) => ({
    what: `${down(it)}: ${voice.quote(it.detail)}`,
    advice: refusalAdvice(voice),
  }),
  groupUnknown: (it) => ({
    what: `${title(it)}: none of its nodes could be asked`,
    advice: 'list them in --server',
  }),
  groupNotOpen: (it, { noun }) => ({
    what: `${title(it)} ${verb(it, 'is', 'are')} not open on any running ${noun}`,
    advice: `start a release that opens it, or discard its data with app.removeGroup('${nameIn(it)}')`,
  }),
  groupDiverged: (it, voice) => ({
    what: `in ${title(it)}, ${voice.quote(it.detail)}`,
    advice: voice.quote(it.remedy),
  }),
  fewCopies: (it, { noun }) => {
    const copies = it.voters === 1 ? '1 copy' : `${it.voters} copies`;
    const effect =
      it.toleranceMax === 0
        ? `and ${verb(it, 'tolerates', 'tolerate')} no failure`
        : 'too few for minCopies';
    return {
      what: `${title(it)} ${verb(it, 'has', 'have')} only ${copies}, ${effect}`,
      advice: `open it on more ${noun}s; during a deploy, wait for it to finish`,
    };
  },
  replicaNotServing: (it, voice) => ({
    what: `${title(it)}: ${notServing(it, voice)}`,
    advice: adviceOn(it, voice),
  }),
  replicaLags: (it, voice) => ({
    what: `${title(it)}: ${voice.name(it)} lags`,
    advice: LAG_ADVICE,
  }),
  replicaLeft: (it, voice) => ({
    what: `${title(it)}: ${voice.name(it)} has left the cluster, but not the group`,
    advice: 'keep it running until the group has removed it too',
  }),
  replicaNotOpened: (it, voice) => ({
    what: `${title(it)} ${verb(it, 'lacks', 'lack')} the vote of ${voice.name(it)}, which runs without opening it`,
    advice: 'run a release that opens it there',
  }),
  replicaUnusable: (it, voice) => ({
    what: `on ${voice.name(it)}, ${voice.quote(it.detail)}`,
    advice: 'it is not ready: check its log, and restart it',
  }),
};

const title = (it: OfGroups): string => groupNames(it.groups, it);

const verb = ({ groupCount }: OfGroups, one: string, several: string): string =>
  groupCount === 1 ? one : several;

const down = (it: OfGroups): string => `${title(it)} ${verb(it, 'is', 'are')} down`;

/** For a command that takes one group. */
const nameIn = (it: OfGroups): string => verb(it, it.groups[0]!, 'NAME');

const votersUp = (it: { readonly voters: number; readonly votersAlive: number }): string =>
  `${it.votersAlive} of ${it.voters} voters up`;

const lastResort = (it: GroupProblems['groupNoQuorum']): string =>
  it.isRemovable ? `; ${ifLost(nameIn(it))}` : '';

function adviceOnQuorum(it: GroupProblems['groupNoQuorum'], voice: Voice): string {
  if (it.silent.length === 0) return ALL_RUNNING;
  const start = `start ${voice.anyOf(it.missing, it.silent)}`;
  return it.kind === undefined
    ? start + lastResort(it)
    : `${start} with the same data directory and a release that opens it. ${IF_DATA_IS_LOST}`;
}

const notServing = (it: Reason & { readonly node: number | null }, voice: Voice): string =>
  `${voice.name(it)} is not serving: ${it.reason ?? 'it has no leader'}`;

function adviceOn({ reasonCode }: Reason, { noun }: Voice): string {
  if (reasonCode === 'diskFull') return 'free space on that disk, or enlarge it';
  if (reasonCode === 'repairBlocked' || reasonCode === 'otherHistory') return BLOCKED_ADVICE;
  return `if the ${noun} just started, wait; otherwise check its log`;
}
