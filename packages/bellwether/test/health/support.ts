import type { ClusterHealth } from '../../src/remote/cluster-check/cluster-health.ts';
import { NoAnswer, type NoAnswerCode } from '../../src/remote/no-answer.ts';
import type { NodeView } from '../../src/remote/reports/node-view.ts';
import type { ServerAnswer } from '../../src/remote/server-answer.ts';

const IDS = [1, 2, 3];

/** The client port of node `id` in an imaginary cluster. */
const portOf = (id: number): number => 2180 + id;

export function configurationOf(ids: readonly number[], version = '0'): string {
  const lines = ids.map((id) => `server.${id}=10.0.0.${id}:2888:2888:participant;${portOf(id)}`);
  return [...lines, `version=${version}`].join('\n');
}

/** A healthy follower of node 1, in a cluster of three. */
export function viewOf(node: number, change: Partial<NodeView> = {}): NodeView {
  return {
    node,
    mode: node === 1 ? 'leader' : 'follower',
    leader: 1,
    term: 17,
    leadingSinceMs: node === 1 ? 1_700_000_000_000 : null,
    applied: 100,
    stall: null,
    admin: null,
    configuration: configurationOf(IDS),
    leaving: '',
    voters: IDS,
    peers: IDS.filter((id) => id !== node).map((id) => ({
      node: id,
      connected: true,
      silentMs: 40,
    })),
    disk: { freeBytes: 5e11, totalBytes: 1e12 },
    peersInClear: null,
    ...change,
  };
}

/** What node `id` answers. */
export function answerOf(id: number, change: Partial<NodeView> = {}): ServerAnswer {
  const view = viewOf(id, change);
  const { mode, applied } = view;
  return {
    server: { host: `10.0.0.${id}`, port: portOf(id) },
    state: mode === null ? 'waiting' : 'serving',
    failure: undefined,
    mode: mode ?? undefined,
    progress: { epoch: 0, entries: applied },
    id,
    leadingSinceMs: view.leadingSinceMs ?? undefined,
    view,
  };
}

export function silence(
  id: number,
  reason = 'connection refused',
  code: NoAnswerCode = 'refused',
): ServerAnswer {
  const unknown = { mode: undefined, progress: undefined, view: undefined, id: undefined };
  const server = { host: `10.0.0.${id}`, port: portOf(id) };
  return {
    server,
    state: 'silent',
    failure: new NoAnswer(code, reason, 'look at it'),
    ...unknown,
    leadingSinceMs: undefined,
  };
}

export const codesIn = ({ problems }: ClusterHealth): readonly string[] =>
  problems.map((it) => it.code);
