import { zxidText } from '@bellwether/zookeeper-files';
import { EXIT_DONE, EXIT_FAILED } from '../../common/exit-codes.ts';
import { textTable } from '../../common/text/text-table.ts';
import { loadConfig } from '../../config/load-config.ts';
import { clusterText } from '../../tools/takeover/control-link.ts';
import type { NodeStatus } from '../../tools/takeover/commands.ts';
import { RemoteNode } from '../../tools/takeover/remote-node.ts';
import { runningServers, survey, type Survey, type Terms } from '../../tools/takeover/survey.ts';
import { type TakenOver, takeOver } from '../../tools/takeover/takeover.ts';
import { asArgument, linkOf, type LinkOptions } from './takeover-link.ts';

export interface TakeoverCommandOptions extends LinkOptions {
  readonly check: boolean;
  readonly wait: number;
  readonly gone?: string;
  readonly acceptLoss: boolean;
  readonly json: boolean;
}

/** @throws ConfigError; UserError; DataError */
export async function runTakeover(options: TakeoverCommandOptions): Promise<number> {
  const { config } = loadConfig(options.config);
  const link = linkOf(config, options);
  const nodes = asArgument(() => config.members.map((member) => new RemoteNode(member, link)));
  const terms: Terms = {
    cluster: clusterText(config),
    gone: options.gone?.split(',').map((name) => name.trim()) ?? [],
    loss: options.acceptLoss ? 'accepted' : 'refused',
  };
  const show = (report: object, lines: readonly string[]): void =>
    void process.stdout.write(
      `${options.json ? JSON.stringify(report, undefined, 2) : lines.join('\n')}\n`,
    );
  try {
    const found = await survey(nodes, terms);
    if (options.check || !isWorkToDo(found)) {
      const { plan, ...rest } = found;
      show({ isTakenOver: plan !== undefined, ...rest }, surveyLines(found));
      return found.problems.length === 0 ? EXIT_DONE : EXIT_FAILED;
    }
    const onStep = (text: string): void => void process.stderr.write(`${text}\n`);
    const done = await takeOver(nodes, found, { terms, waitMs: options.wait, onStep });
    show(reportOf(done), reportLines(done));
    return EXIT_DONE;
  } finally {
    for (const node of nodes) node.close();
  }
}

function isWorkToDo({ plan, problems, nodes }: Survey): boolean {
  if (plan === undefined) return problems.length === 0;
  return problems.length > 0 && runningServers(nodes).length === 0;
}

const number = (value: number): string => value.toLocaleString('en-US');

function surveyLines({ nodes, problems, plan, isComplete }: Survey): readonly string[] {
  const head = ['node', 'state', 'zxid', 'lag', 'znodes', 'sessions', 'digest', 'reads log of'];
  const rows = nodes.map(rowOf);
  const columns = Math.max(0, ...rows.map((row) => row.length));
  const table = rows.length === 0 ? [] : [...textTable([head.slice(0, columns), ...rows]), ''];
  const notes = nodes.flatMap(({ node, logTrouble }) =>
    logTrouble ? [`note: node ${node}: ${logTrouble}`] : [],
  );
  const ready = `Ready to take over, ${isComplete ? 'with every acknowledged write' : 'though the last writes may be lost'}.`;
  const verdict =
    plan === undefined ? ready : 'The nodes have taken over, and no old server is seen running.';
  return [
    ...table,
    ...notes,
    ...(problems.length === 0 ? [verdict] : problems.map((text) => `problem: ${text}`)),
  ];
}

function rowOf({ node, phase, leader, copy, logs }: NodeStatus): readonly string[] {
  const row = [String(node), leader === undefined ? phase : `${phase} ${leader}`];
  if (copy === undefined) return row;
  const { zxid, lagMs, znodes, sessions, digest } = copy;
  return [
    ...row,
    zxid,
    `${number(lagMs)} ms`,
    number(znodes),
    number(sessions),
    digest,
    logs.join(', ') || 'none',
  ];
}

function reportOf({ plan, tookMs }: TakenOver): object {
  const { znodes, sessions, digest, stateDigest, isComplete } = plan;
  const zxids = { lastZxid: zxidText(plan.zxid), nextZxid: zxidText(plan.index) };
  return { isTakenOver: true, znodes, sessions, ...zxids, digest, stateDigest, isComplete, tookMs };
}

function reportLines({ plan, tookMs }: TakenOver): readonly string[] {
  const last = zxidText(plan.zxid);
  const proposed =
    plan.proposedZxid > plan.zxid ? `; the leader had reached ${zxidText(plan.proposedZxid)}` : '';
  const rows = [
    ['znodes', number(plan.znodes)],
    ['sessions', number(plan.sessions)],
    ['last zxid', `${last}; the cluster continues from ${zxidText(plan.index)}`],
    [
      'digest',
      plan.digest === 'matches'
        ? "matches ZooKeeper's"
        : 'unknown: ZooKeeper sends it with each write since 3.6',
    ],
    ['state', `${plan.stateDigest} on every node`],
    [
      'writes',
      plan.isComplete
        ? 'all that were acknowledged: the logs of a majority were read'
        : `UNKNOWN whether any came after ${last}${proposed}`,
    ],
    ['took', `${number(tookMs)} ms until every node served`],
  ];
  return [...textTable(rows), '', 'Bellwether has taken over. Keep ZooKeeper from starting again.'];
}
