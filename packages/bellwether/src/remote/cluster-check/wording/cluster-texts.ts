import { shellWord } from '../../../common/printed-commands.ts';
import type { BackupStatus } from '../../reports/node-view.ts';
import type { ClusterProblems, History } from '../problem.ts';
import {
  ALL_RUNNING,
  IF_DATA_IS_LOST,
  RECOVERY_PAGE,
  refusalAdvice,
  WITNESS_ADVICE,
} from './advice.ts';
import type { Texts, Voice } from './voice.ts';

export const CLUSTER_TEXTS: Texts<ClusterProblems> = {
  twoHistories: ({ nodes, histories }, voice) => {
    const held = histories.map(({ description, nodes: holders }) => {
      return `${voice.nodes(holders)} ${holders.length === 1 ? 'has' : 'have'} ${description}`;
    });
    const advice = voice.isEmbedded
      ? `choose one history: stop the other ${voice.noun}s, move their data away and start them again`
      : histories.map((history) => howToKeep(history, nodes, voice)).join('; ');
    return {
      what: `the ${voice.noun}s have different histories and reject each other: ${held.join('; ')}`,
      advice: `${advice} (${RECOVERY_PAGE})`,
    };
  },
  noQuorum: (it, voice) => {
    if (it.silent.length === 0) return { what: 'no quorum', advice: ALL_RUNNING };
    const start = `start ${voice.anyOf(it.missing, it.silent)}; until then nothing can be written`;
    return {
      what: `no quorum: ${answering(it)}`,
      advice: voice.isEmbedded ? `${start}. ${IF_DATA_IS_LOST}` : start,
    };
  },
  noLeader: (it, voice) => {
    const check = 'check their logs for failed peer connections or repairs';
    const start = `start ${voice.anyOf(Infinity, it.silent)}, because a new cluster may wait for all its voters`;
    return {
      what: `no leader, though ${answering(it)}`,
      advice: it.silent.length === 0 ? check : `${start}; otherwise ${check}`,
    };
  },
  votersMissing: ({ voters, wanted }) => ({
    what: `only ${voters} of the ${wanted} expected replicas ${voters === 1 ? 'votes' : 'vote'}, so no failure is tolerated`,
    advice:
      'start the others, or wait until they have caught up; their logs say why they do not join',
  }),
  lastingOutage: ({ leaderlessMs }, { noun, isEmbedded }) => {
    const remedy = isEmbedded
      ? `see their logs and ${RECOVERY_PAGE}`
      : `stop the others and run "bellwether recover" on their data directories (${RECOVERY_PAGE})`;
    return {
      what: `there has been no quorum for ${Math.floor(leaderlessMs / 60_000)} minutes`,
      advice: `if a majority of the ${noun}s is permanently lost, ${remedy}`,
    };
  },
  reported: ({ detail, remedy }) => ({ what: detail, advice: remedy }),
  severalLeaders: ({ leaders }, voice) => ({
    what: `${leaders.map((it) => `${voice.name(it)} at ${it.clients}`).join(' and ')} are both leaders`,
    advice: voice.isEmbedded
      ? 'the leader is changing: check again'
      : 'they belong to different clusters: list only one cluster in --server',
  }),
  diverged: ({ detail, remedy }, voice) => ({
    what: voice.quote(detail),
    advice: voice.quote(remedy),
  }),
  oneCopyLeft: (it, voice) => ({
    what: `one copy is left: ${voice.name(it)} acknowledges writes alone`,
    advice:
      it.joining === null
        ? 'keep it running, and bring back or add a second voter'
        : `keep it running until ${voice.nodes([it.joining])}, or a replacement, has caught up and votes`,
  }),
  witnessUnusable: ({ nodes, detail }, voice) => ({
    what: `on ${voice.nodes(nodes)}, ${voice.quote(detail)}`,
    advice: WITNESS_ADVICE,
  }),
  witnessRefuses: (it, voice) => ({
    what: `${voice.name(it)} may not lead: ${voice.quote(it.detail)}`,
    advice: refusalAdvice(voice),
  }),
  witnessMissing: (it, voice) => ({
    what: `${voice.name(it)} has no witness, so it cannot continue alone`,
    advice: `give all ${voice.noun}s the same witness; during a deploy, wait for it to finish`,
  }),
  linkDown: (link, voice) => ({
    what: `the link between ${voice.nodes(link.nodes, ' and ')} is down${link.detail ? `: ${voice.quote(link.detail)}` : ''}`,
    advice: `${checkLink(link)}, and both logs for failed connections`,
  }),
  linkRelayed: (link, voice) => {
    const relays = voice.nodes(link.via, ' and ');
    return {
      what: `the link between ${voice.nodes(link.nodes, ' and ')} is bad; their messages are relayed by ${relays}`,
      advice: `${checkLink(link)}; until then they depend on ${relays}`,
    };
  },
  earlierBackup: (it, voice) => {
    const { remedy = `run "bellwether restore ${shellWord(it.file)}" there` } = it;
    return {
      what: `this cluster started empty, but an earlier one left a backup from ${timeText(it)} on ${voice.name(it)}`,
      advice: `if its data was lost, ${voice.quote(remedy)}, unless you have a newer backup; otherwise move that cluster's backups out of the directory`,
    };
  },
  backupFailed: (it, voice) => {
    const { partial, reason } = it;
    const saved = partial
      ? `; the other groups are in ${partial.file} on ${voice.name(partial)}`
      : '';
    return {
      what: `the scheduled backup failed on ${voice.name(it)}: ${voice.quote(reason)}${saved}; ${lastGood(it, voice)}`,
      advice: 'fix the cause; the backup will be retried within a minute',
    };
  },
  backupOverdue: (it, voice) => ({
    what: `the scheduled backup is overdue: ${lastGood(it, voice)}`,
    advice: "it needs a leader and a directory that responds: see the leader's log",
  }),
};

const answering = ({ voters, votersAlive }: ClusterProblems['noLeader']): string =>
  `${votersAlive} of ${voters} voters ${votersAlive === 1 ? 'answers' : 'answer'}`;

function howToKeep({ nodes, isViable }: History, all: readonly number[], voice: Voice): string {
  const others = all.filter((node) => !nodes.includes(node));
  const way = isViable
    ? `stop ${voice.nodes(others)}, move the data away and start with an empty directory`
    : `stop all nodes and run "bellwether recover" on the data of ${voice.nodes(nodes)}`;
  return `to keep the history of ${voice.nodes(nodes)}, ${way}`;
}

function checkLink(link: ClusterProblems['linkDown']): string {
  const { addresses, hasPortMismatch, hasTlsMismatch, detail } = link;
  if (hasTlsMismatch) return 'only one of them has TLS: check their settings';
  if (detail) return 'their handshake fails: check their settings and certificates';
  const ports = hasPortMismatch
    ? 'correct the peer ports in the member list, as the health report says; otherwise '
    : '';
  return `${ports}check the network and firewalls between ${addresses.join(' and ')}, both ways`;
}

const timeText = ({ timeMs }: { readonly timeMs: number }): string =>
  new Date(timeMs).toISOString();

const lastGood = ({ last }: Pick<BackupStatus, 'last'>, voice: Voice): string =>
  last
    ? `the last good one is from ${timeText(last)}, on ${voice.name(last)}`
    : 'there is no good one yet';
