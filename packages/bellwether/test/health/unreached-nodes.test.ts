import { describe, expect, test } from 'vitest';
import { healthIn } from '../../src/remote/cluster-check/cluster-health.ts';
import { memberListOf } from '../../src/remote/cluster-check/configuration-text.ts';
import { healthText } from '../../src/remote/cluster-check/health-text.ts';
import { withIds } from '../../src/remote/cluster-check/same-host.ts';
import { stopVerdict } from '../../src/remote/cluster-check/stop-verdict.ts';
import { withoutSymptoms } from '../../src/remote/cluster-check/symptoms.ts';
import type { RelayedReport } from '../../src/remote/reports/node-view.ts';
import type { ServerAnswer } from '../../src/remote/server-answer.ts';
import { codesIn, answerOf, silence, viewOf } from './support.ts';

const LIST = memberListOf(viewOf(1));

const healthOf = (answers: readonly ServerAnswer[], ...relayed: RelayedReport[]) =>
  healthIn({ list: LIST, answers, relayed });

describe('a node that only its peers reach', () => {
  const answers = [answerOf(1), answerOf(2), silence(3)];

  test('reports its own problems through them, which prevent the stop of another', async () => {
    const expiring = [{ use: 'own', subject: 'db3', daysLeft: -1, isOverdue: true }] as const;
    const health = await healthOf(answers, { node: 3, groups: [], view: viewOf(3, { expiring }) });
    expect(health.problems).toMatchObject([{ code: 'certificateExpired', node: 3 }]);
    expect(stopVerdict(health, health.nodes[1])).toMatchObject({ code: 'certificateExpired' });
  });

  test('of an older release shows its expired certificate in the handshake', async () => {
    const health = await healthOf(answers.with(2, silence(3, '', 'expired')));
    expect(codesIn(health)).toEqual(['certificateExpired']);
  });

  test('is a problem if its service does not answer them', async () => {
    const { problems } = await healthOf(answers, { node: 3 });
    expect(problems).toMatchObject([{ code: 'nodeUnresponsive', node: 3, part: 'service' }]);
  });

  test('is not said to lack a group while it does not answer them', () => {
    const cause = { code: 'nodeUnresponsive', node: 3, clients: null, part: 'service' } as const;
    const symptom = { code: 'replicaNotOpened', node: 3, groups: ['data'], groupCount: 1 } as const;
    expect(withoutSymptoms([cause, symptom])).toEqual([cause]);
  });

  test('is shown as the leader if it leads', async () => {
    const health = await healthOf([silence(1), answerOf(2), answerOf(3)]);
    expect(healthText(health)).toMatch(/^1 +\S+ +leader .*reachable by peers/m);
  });

  test('is a problem only if the caller has named its address', async () => {
    expect(codesIn(await healthOf(answers))).toEqual([]);
    const named = answers.with(2, { ...silence(3), isGiven: true });
    expect(codesIn(await healthOf(named))).toEqual(['nodeUnreachable']);
  });
});

describe('a server that does not allow the word view', () => {
  const hidden = (answer: ServerAnswer): ServerAnswer => {
    return { ...answer, view: undefined, id: undefined, hidesView: true };
  };
  const local = { ...hidden(answerOf(2)), server: { host: 'localhost', port: 2182 } };

  test('is recognized on this machine under any name', async () => {
    const clients = { host: '127.0.1.1', port: 2182 };
    const members = LIST!.members.map((it) => (it.id === 2 ? { ...it, clients } : it));
    expect(await withIds([local], { ...LIST!, members })).toMatchObject([{ id: 2 }]);
  });

  test('may not stop while it could be any voter, and the report says what it lacks', async () => {
    const health = await healthOf([hidden(answerOf(1)), hidden(answerOf(2)), silence(3), local]);
    expect(stopVerdict(health, health.nodes.at(-1))).toMatchObject({ code: 'stateUnknown' });
    expect(health.notes).toEqual([expect.stringContaining('add view')]);
  });
});

describe('a member that runs as a single server', () => {
  const stray = answerOf(3, {
    mode: 'standalone',
    leader: 3,
    term: 99,
    configuration: '',
    peers: [],
  });
  const peers = (id: number, ...down: number[]) =>
    viewOf(id).peers.map((it) => ({ ...it, connected: !down.includes(it.node) }));

  test('neither counts nor leads', async () => {
    const health = await healthOf([answerOf(1, { peers: peers(1, 3) }), answerOf(2), stray]);
    expect(codesIn(health)).toEqual(['runsAlone']);
    expect(health).toMatchObject({ leader: { node: 1 }, tolerance: 0 });
  });

  test('does not hide an outage', async () => {
    const alone = answerOf(2, { mode: null, leader: null, peers: peers(2, 1, 3) });
    const health = await healthOf([silence(1), alone, stray]);
    expect([health.status, ...codesIn(health)]).toEqual(['down', 'runsAlone', 'noQuorum']);
  });

  test('is the cluster while the others have no data', async () => {
    const empty = (id: number) =>
      answerOf(id, { mode: null, leader: null, applied: 0, peers: peers(id, 3) });
    const health = await healthOf([empty(1), empty(2), stray]);
    expect([health.status, ...codesIn(health)]).toEqual(['impaired', 'runsAlone']);
    expect(health.problems[0]?.advice).not.toContain('move its data');
  });
});

describe('advice follows the known cause', () => {
  test('of a name without an address, also without a quorum', async () => {
    const alone = answerOf(1, { mode: null, leader: null });
    const { problems } = await healthOf([alone, silence(2), silence(3, '', 'unknownHost')]);
    expect(problems).toMatchObject([{ code: 'noQuorum' }, { node: 3, advice: 'look at it' }]);
  });

  test('of a failed handshake', async () => {
    const link = { state: 'down', via: [], roundTripMs: null, refusal: 'wrong cluster' } as const;
    const peers = viewOf(2).peers.map((it) =>
      it.node === 3 ? { ...it, connected: false, link } : it,
    );
    const { problems } = await healthOf([answerOf(1), answerOf(2, { peers }), answerOf(3)]);
    expect(problems).toMatchObject([{ code: 'linkDown', detail: 'wrong cluster' }]);
    expect(problems[0]?.advice).not.toContain('firewall');
  });

  test('of a client address at which another member answers', async () => {
    const peers = viewOf(1).peers.map((it) => ({ ...it, connected: it.node !== 3 }));
    const misplaced = { ...answerOf(2, { mode: null, leader: null }), server: answerOf(3).server };
    const health = await healthOf([misplaced, answerOf(1, { peers }), answerOf(2)]);
    expect(health.problems).toMatchObject([{ code: 'wrongNode', node: 3, answeredBy: 2 }]);
    expect(stopVerdict(health, health.nodes[0])).toMatchObject({ code: 'wrongNode' });
  });

  test("of a running member's name that leads to another", async () => {
    const address = '10.0.0.3:2888';
    const fault = { answeredBy: 2, addressFault: { address, listensAt: address, reason: '' } };
    const peers = viewOf(1).peers.map((it) => (it.node === 3 ? { ...it, ...fault } : it));
    const { problems } = await healthOf([answerOf(1, { peers }), answerOf(2), answerOf(3)]);
    expect(problems).toMatchObject([{ code: 'wrongAddress', node: 3, answeredBy: 2 }]);
    expect(problems[0]?.advice).toContain('DNS record');
  });

  test("of the command's own credentials, which are no outage", async () => {
    const health = await healthOf([1, 2, 3].map((id) => silence(id, '', 'certificate')));
    expect([health.isRefused, healthText(health).split(':')[0]]).toEqual([true, 'unknown']);
    const mostlyDown = await healthOf([silence(1), silence(2), silence(3, '', 'certificate')]);
    expect([mostlyDown.isRefused, mostlyDown.status]).toEqual([undefined, 'down']);
  });
});
