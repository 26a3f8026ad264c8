import { adviceOnExpiry, describeExpiry } from '@bellwether/basics';
import type { Stall } from '@bellwether/cluster/internal';
import { digits } from '../../../common/text/digits.ts';
import { mibText, quotaText, RESOURCES } from '../../reports/quota-view.ts';
import type { NodeProblems, Words } from '../problem.ts';
import { isAbsent } from '../reasons.ts';
import { LAG_ADVICE, makeRoom } from './advice.ts';
import type { Texts, Voice } from './voice.ts';

export const NODE_TEXTS: Texts<NodeProblems> = {
  nodeSilent: (it, voice) => {
    const { node, clients, reason, reasonCode } = it;
    const where = clients && node !== null ? ` at ${clients}` : '';
    return {
      what:
        reasonCode === 'timeout'
          ? `${voice.name(it)}: ${reason}${where}`
          : `${voice.name(it)} does not answer${where}${reason === null ? '' : `: ${reason}`}`,
      advice: adviceOnSilence(it, voice),
    };
  },
  wrongNode: (it, voice) => ({
    what: `${voice.name(it)} is not at its address ${it.address}: ${voice.nodes([it.answeredBy])} answers there`,
    advice: voice.isEmbedded
      ? `if it has been replaced, it only has to be removed; otherwise start it, and give each ${voice.noun} its own address`
      : `${correctIdentity(it.node, it.address)}; if node ${it.node} has been replaced, remove it with "bellwether members remove ${it.node}"`,
  }),
  handshakeFails: (it, voice) => ({
    what: `${voice.name(it)} cannot be reached: the handshake at ${it.address} fails (${voice.quote(it.detail)})`,
    advice: 'check what listens there, its settings and certificates, and its log',
  }),
  nodeUnreachable: (it, voice) => ({
    what: `${voice.name(it)} runs, but does not answer at ${it.clients}: ${it.reason}`,
    advice: isAbsent(it)
      ? 'check the address on which it listens for clients, and the firewalls on the way'
      : it.hint,
  }),
  nodeUnresponsive: (it, voice) => {
    const part = it.part === 'service' && voice.isEmbedded ? 'event loop' : it.part;
    return {
      what: `${voice.name(it)} runs, but its ${part} does not respond`,
      advice:
        'repeat the check, because its machine may have just failed; if this lasts, it is blocked, suspended or swapping: restart it',
    };
  },
  runsAlone: (it, voice) => ({
    what: `${voice.name(it)} runs as a single server, but the others list it as a member`,
    advice: it.hasOnlyCopy
      ? 'only it has data: to add the others, see docs/operating/membership.md#growing-a-single-server'
      : 'to return it to their cluster, stop it, move its data away and start it with their member list',
  }),
  nodeStarting: (it, voice) => ({
    what: `${voice.name(it)} is not serving yet: ${it.reason}`,
    advice: adviceOnStart(it, voice),
  }),
  nodeCatchingUp: (it, voice) => ({
    what: `${voice.name(it)} is catching up with the leader`,
    advice: 'wait; if it lasts, its disk, CPU or network is too slow',
  }),
  nodeLeaderless: (it, voice) => ({
    what: `${voice.name(it)} is up, but has no leader`,
    advice: 'check its log for failed peer connections',
  }),
  nodeLags: (it, voice) => ({
    what: `${voice.name(it)} lags by ${digits(it.behind)} entries`,
    advice: LAG_ADVICE,
  }),
  nodeStalled: (it, voice) => {
    const { what, advice } = STALLS[it.stall];
    return { what: `${voice.name(it)} ${what}`, advice };
  },
  notAdded: (it, voice) => ({
    what: `${voice.name(it)} has no data, and waits to be added to the cluster`,
    advice: voice.quote(it.detail),
  }),
  notMember: (it, voice) => ({
    what: `${voice.name(it)}${it.node === null ? '' : ` at ${it.clients}`} is not a member of this cluster`,
    advice: voice.isEmbedded
      ? 'it is joining or leaving; if this lasts, check its log'
      : `add it with "bellwether members add ${it.node ?? 'ID'} HOST:PORT --client ${it.clients?.split(':').at(-1)}", or stop it, or leave it out of --server`,
  }),
  wrongAddress: (it, voice) => ({
    what:
      `${voice.name(it)} runs, but the leader cannot reach it at its peer address ${it.address} ` +
      `(${voice.quote(it.detail)})${it.role === 'joining' ? ', so it gets no vote' : ''}`,
    advice: adviceOnAddress(it, voice),
  }),
  unimportedData: (it, voice) => ({
    what: `${voice.name(it)} does not serve ZooKeeper's data in ${it.directory}, which was not imported`,
    advice:
      'to serve it, stop all nodes, move their own data away and use "bellwether import"; ' +
      'if it is not needed, rename or remove that directory',
  }),
  groupsWaiting: (it, voice) => ({
    what: `${voice.name(it)} does not serve ${it.groupCount} of its groups`,
    advice: `if it just started, wait; otherwise ${voice.isEmbedded ? 'check its log' : 'run "bellwether groups list" on that node'}`,
  }),
  diskFull: (it, voice) => ({
    what: `${placeOf(it, voice)} has a full disk`,
    advice: makeRoom(voice),
  }),
  noDescriptors: (it, voice) => ({
    what: `${placeOf(it, voice)} cannot open files`,
    advice: voice.quote(it.detail),
  }),
  repairing: (it, voice) => repairText(it, 'is repairing itself', voice),
  repairBlocked: (it, voice) => repairText(it, 'cannot repair itself', voice),
  diskNearlyFull: (it, voice) => ({
    what: `${voice.name(it)} has ${mibText(it.freeBytes)} left on its disk`,
    advice: `free up space: a ${voice.noun} with a full disk stops serving`,
  }),
  directoryUnwritable: (it, voice) => ({
    what: `${voice.name(it)} may not create files in ${it.directory}`,
    advice: `correct its owner, mode or mount: the ${voice.noun} stops when it needs a new file`,
  }),
  keyFilesFaulty: (it, voice) => ({
    what: `${voice.name(it)} has TLS files that would not work after a restart`,
    advice: voice.quote(it.detail),
  }),
  certificateExpiring: expiryText,
  certificateExpired: expiryText,
  quotaNearlyFull: quotaWords,
  quotaReached: quotaWords,
  connectionLimit: (it, voice) => {
    const [from, key] =
      it.setting === 'connectionsMax'
        ? ['', 'maxCnxns']
        : [' from an address that its log names', 'maxClientCnxns'];
    const raise = voice.isEmbedded ? '' : `, or raise limits.${it.setting} (zoo.cfg: ${key})`;
    return {
      what: `${placeOf(it, voice)} has reached the limit of ${it.max} connections${from}, and refuses more`,
      advice: `stop the client that leaks connections${raise}`,
    };
  },
  memoryNearlyFull: (it, voice) => ({
    what: `${voice.name(it)} uses ${mibText(it.bytes)} of its ${mibText(it.bytesMax)} of memory`,
    advice: 'give it more memory, or delete znodes and restart it',
  }),
};

function adviceOnSilence(it: NodeProblems['nodeSilent'], { isEmbedded }: Voice): string {
  if (isEmbedded) return 'start it again, or check its machine, network and log';
  if (it.hint !== undefined) return it.hint;
  // A proxy in front of a stopped node accepts the connection, then closes it.
  if (it.reasonCode !== 'refused' && it.reasonCode !== 'closed') {
    return 'it may be hung or partitioned: check its machine, network and log';
  }
  if (it.isJoining) return 'start it: it will vote once it has caught up';
  return 'start it; the end of its log says why it stopped';
}

function adviceOnStart({ reasonCode }: NodeProblems['nodeStarting'], voice: Voice): string {
  if (reasonCode === 'diskFull') return makeRoom(voice);
  if (reasonCode === 'noDescriptors') return 'raise its limit of open files';
  if (reasonCode === 'unresolvedName') return 'it starts by itself once the name resolves';
  if (reasonCode !== 'discovering') return 'wait: a long log takes a while to read';
  return 'check the DNS records, and start every node that they name';
}

const STALLS: Readonly<Record<Stall, Words>> = {
  disk: {
    what: 'is stalled by its disk',
    advice: 'check whether the disk is full, busy or failing',
  },
  service: {
    what: 'cannot keep up with its work',
    advice: 'check whether it is swapping, or short of memory or CPU',
  },
  overload: {
    what: 'is starved of CPU',
    advice: 'check what else is running on that machine',
  },
};

const placeOf = (it: { node: number; group?: string | undefined }, voice: Voice): string =>
  it.group === undefined ? voice.name(it) : `group ${it.group} on ${voice.name(it)}`;

function repairText(it: NodeProblems['repairing'], outlook: string, voice: Voice): Words {
  // A newer node may name other causes.
  const faults: Readonly<Record<string, string>> = {
    emptyDisk: 'has no data',
    outdatedDisk: 'has an outdated disk',
    conflict: `has writes that conflict with those of other ${voice.noun}s`,
    damage: 'has damaged data',
    filesLost: 'has lost files that were in use',
    diverged: 'has diverged from the majority',
  };
  return {
    what: `${placeOf(it, voice)} ${faults[it.cause] ?? 'has a fault'}, and ${outlook}`,
    advice: voice.quote(it.detail),
  };
}

function expiryText(it: NodeProblems['certificateExpired'], voice: Voice): Words {
  const { use, subject, daysLeft } = it;
  if (use !== undefined && subject !== undefined) {
    const what = `${voice.name(it)}: ${describeExpiry({ use, subject }, daysLeft)}`;
    return { what, advice: adviceOnExpiry(use) };
  }
  const which =
    daysLeft < 0 ? 'an expired certificate' : `a certificate that expires in ${daysLeft} days`;
  return {
    what: `${voice.name(it)} has ${which}`,
    advice: 'renew the certificate; the log names its file',
  };
}

function quotaWords(it: NodeProblems['quotaReached'], voice: Voice): Words {
  const remove = 'delete map entries or queue items';
  const embedded: Readonly<Record<string, string>> = {
    data: `${remove}, give every ${voice.noun} more memory, or set memoryQuotaBytes`,
    heap: `${remove}, or raise --max-old-space-size on every ${voice.noun}`,
  };
  const advice = voice.isEmbedded ? embedded[it.resource] : undefined;
  return {
    what: `${voice.name(it)} ${voice.quote(quotaText(it))}`,
    advice: advice ?? voice.quote(RESOURCES[it.resource].advice),
  };
}

const correctIdentity = (node: number | null, address: string): string =>
  `if the server there should be node ${node}, correct its id (nodeId, or the file myid); otherwise make ${address} lead to node ${node}`;

function adviceOnAddress(it: NodeProblems['wrongAddress'], voice: Voice): string {
  const { node, clients, address, listensAt, role } = it;
  const allow = `allow connections from the other ${voice.noun}s to ${address}`;
  if (it.answeredBy !== undefined && (listensAt ?? address) === address) {
    return `${voice.nodes([it.answeredBy])} answers there: correct the DNS record or hosts file for ${address}`;
  }
  if (listensAt === address) return allow;
  if (listensAt === null) return `correct that address if it is wrong; otherwise ${allow}`;
  const learner = role === 'learner' ? ' --learner' : '';
  const correct = voice.isEmbedded
    ? 'correct the address that it announces or was added with'
    : `run "bellwether members add ${node} ${listensAt} --client ${clients ?? 'PORT'}${learner}"`;
  return `it listens at ${listensAt}: ${correct}; or, if the listed address is right, ${allow}`;
}
