import { findFreePortBlock } from '@bellwether/testbed';
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { type App, joinCluster, type ProgramReport } from '../../../src/app/index.ts';
import { outcomeOf } from '../../support/outcome.ts';
import { clusterSeenBy, get, metricsOf, SLOW } from './handler-calls.ts';

const secret = 'the secret of these tests';
const MAIL = { name: 'mailDown', what: 'the mail server is down', advice: 'start it' };

describe('the option report', { timeout: 60_000 }, () => {
  let app: App;
  let discovery: string;
  let report: () => ProgramReport;

  beforeAll(async () => {
    discovery = `127.0.0.1:${await findFreePortBlock(2)}`;
    report = () => ({});
    app = await joinCluster({
      discovery,
      secret,
      log: false,
      closeOnSignals: false,
      dashboard: { authorize: () => true },
      report: () => report(),
    });
    await vi.waitFor(async () => expect(await get(app.handler, 'serving')).toMatch(/^200/), SLOW);
  }, 60_000);
  afterAll(() => app.close());

  function health(...flags: string[]) {
    vi.stubEnv('BELLWETHER_SECRET', secret);
    const outcome = outcomeOf('health', '--discovery', discovery, ...flags);
    return outcome.finally(() => vi.unstubAllEnvs());
  }
  const healthJson = async (): Promise<unknown> => JSON.parse((await health('--json')).out);
  const probes = () =>
    Promise.all(['live', 'ready', 'serving'].map((probe) => get(app.handler, probe)));
  const statuses = async () => (await probes()).map((answer) => answer.slice(0, 3)).join();

  it('changes nothing while it is empty', async () => {
    report = () => ({ summary: '', whyNotReady: null as never, whyNotServing: null as never });
    expect(await healthJson()).not.toHaveProperty('program');
    expect(await statuses()).toBe('200,200,200');
  });

  it('shows a summary and details, and stays healthy', async () => {
    report = () => ({ summary: '3 mails\u001b[2J are waiting', details: { waiting: 3 } });
    const { code, out } = await health();
    expect([code, out.split('\n')[1]]).toEqual([0, expect.stringMatching(/^3 mails.* waiting$/)]);
    expect(out).not.toContain('\u001b');
    const program = { ...report(), isDown: false };
    expect(await healthJson()).toMatchObject({ status: 'well', program });
    expect(await clusterSeenBy(app.handler)).toMatchObject({ health: { program } });
  });

  it.for([
    { isOutage: false, status: 'impaired', code: 1, headline: 'leads application' },
    { isOutage: true, status: 'down', code: 2, headline: 'the program of application' },
  ])('makes the application $status with a problem', async (expected) => {
    const { isOutage, status, code, headline } = expected;
    report = () => ({ problems: [{ ...MAIL, isOutage }] });
    const outcome = await health();
    expect(outcome.code).toBe(code);
    for (const part of [headline, MAIL.what, MAIL.advice]) expect(outcome.out).toContain(part);
    expect(await healthJson()).toMatchObject({ status, problems: [{ code: 'reported', ...MAIL }] });
    expect(await metricsOf(app.handler)).toMatchObject({
      health_status: code,
      'health_problems{code="reported"}': 1,
    });
    expect(await statuses()).toBe('200,200,200');
  });

  it('fails the probes ready and serving, each by itself', async () => {
    report = () => ({ whyNotReady: 'it is warming up' });
    expect(await probes()).toEqual([
      '200 yes: this replica is running\n',
      '503 no: it is warming up\n',
      '200 yes: this replica takes requests, but it is warming up\n',
    ]);
    report = () => ({ whyNotServing: 'it is a standby' });
    expect(await statuses()).toBe('200,200,503');
    expect(await get(app.handler, 'serving')).toBe('503 no: it is a standby\n');
  });

  it.for(['mails_waiting 3\n', 'mails_waiting 3'])('appends the metrics %j', async (metrics) => {
    report = () => ({ metrics });
    expect(await get(app.handler, 'metrics')).toMatch(/\nmails_waiting 3\n$/);
  });

  it.for<[string, () => unknown]>([
    ['is not valid JSON', () => JSON.parse('no')],
    ['must not be async', () => Promise.reject(new Error('late'))],
    ['must return an object', () => 'fine'],
    ['summary must be a string', () => ({ summary: 3 })],
    ['problems must be an array', () => ({ problems: MAIL })],
    ['advice must be a string', () => ({ problems: [{ name: 'a', what: 'b' }] })],
    ['details cannot be stored as JSON', () => ({ details: 1n })],
  ])('becomes a problem if it fails: %s', async ([message, faulty]) => {
    report = faulty as typeof report;
    const problem = { name: 'reportFailed', what: expect.stringContaining(message) };
    expect(await healthJson()).toMatchObject({ status: 'impaired', problems: [problem] });
    expect(await statuses()).toBe('200,200,200');
  });

  it('must be a function', async () => {
    await expect(joinCluster({ report: {} as never })).rejects.toThrow(
      'report: must be a function',
    );
  });
});
