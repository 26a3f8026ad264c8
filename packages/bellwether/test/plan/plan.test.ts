import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { PROGRAM_DEFAULT } from '@bellwether/availability';
import { describe, expect, it } from 'vitest';
import { RUN_DEFAULTS } from '../../src/run/limits.ts';
import { planPlots } from '../../src/tools/plan/plan-charts.ts';
import { assumedScenario } from '../../src/tools/plan/plan-scenario.ts';
import { type Outcome, outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const plan = (...args: readonly string[]): Promise<Outcome> => outcomeOf('plan', ...args);

interface PlanJson {
  readonly prediction: {
    readonly voters: number;
    readonly unavailability: number;
    readonly nines: number;
  };
  readonly byVoters: readonly { readonly voters: number; readonly nines: number }[];
  readonly scenario: {
    readonly failures: { readonly mtbfMs: number };
    readonly timing: { readonly heartbeatMs: number };
  };
  readonly origins: Readonly<Record<string, string>>;
  readonly notes: readonly string[];
}

async function json(...args: readonly string[]): Promise<PlanJson> {
  const outcome = await plan('--json', ...args);
  expect(outcome).toMatchObject({ code: 0, err: '' });
  return JSON.parse(outcome.out) as PlanJson;
}

describe('bellwether plan', () => {
  it('prints all sections of the report', async () => {
    const { code, out: output } = await plan('--nodes', '5', '--mtbf', '90d', '--mttr', '5m');
    expect(code).toBe(0);
    expect(output).toMatch(/^5 nodes: quorum 3, tolerates 2 failures$/m);
    expect(output).toMatch(/^availability {2}99\.\d+ % \(\d\.\d nines\)$/m);
    expect(output).toMatch(/^quorum lost .* %$/m);
    expect(output).toMatch(/^crash .* ms$/m);
    expect(output).toMatch(/^ *7 +3 +99\./m);
    expect(output).toMatch(/^how to gain another nine/m);
    expect(output).toMatch(/^--mtbf +90 days +given/m);
    expect(output).toMatch(/^--heartbeat +50 ms +Bellwether’s default/m);
  });

  it('is better with more nodes, and compares 1, 3, 5 and 7', async () => {
    const { byVoters } = await json('--mttr', '1h', '--common', '0%');
    expect(byVoters.map(({ voters }) => voters)).toEqual([1, 3, 5, 7]);
    expect(byVoters[1]!.nines).toBeGreaterThan(byVoters[0]!.nines + 2);
    expect(byVoters[2]!.nines).toBeGreaterThan(byVoters[1]!.nines);
  });

  it('shows the dominant factor first: common causes', async () => {
    const { out } = await plan('--nodes', '5');
    expect(out).toMatch(
      /^common cause {2}5 % of failures stop all nodes at once \(--common, assum/m,
    );
    expect(out).toMatch(/^cause of downtime .*\nall nodes at once .* 10 min +6\.09 min +100 %$/m);
    expect(out).not.toMatch(/^(\S+ .*) instead of \1 /m);
    expect(out).not.toMatch(/nodes instead of 5/);
    expect((await json('--nodes', '5')).prediction.nines).toBeLessThan(5);
    expect((await plan('--nodes', '5', '--common', '1%')).out).toMatch(/--common, given/);
  });

  it.each(['--mtbf never', '--disk-mtbf never', '--mtbf never --zones 3 --zone-mtbf 1y'])(
    'takes %s, as its help says',
    async (args) => {
      const { code, out, err } = await plan(...args.split(' '));
      expect([code, err]).toEqual([0, '']);
      expect(out).toMatch(/^availability {2}\d/m);
      expect(out).not.toMatch(/NaN|undefined|every never/);
      const page = join(scratchDirectory(), 'report.html');
      expect((await plan(...args.split(' '), '--html', page)).code).toBe(0);
      expect(readFileSync(page, 'utf8')).not.toMatch(/NaN|undefined|Infinity/);
    },
  );

  it('computes the textbook figure exactly when asked for it', async () => {
    const { out: output } = await plan('--model', 'textbook', '--json');
    expect(JSON.parse(output)).toEqual({
      model: 'textbook',
      detectionMs: 500,
      recoveryMs: 3_500,
      downtimeMs: 4_000,
      availability: 0.96,
    });
    expect((await plan('--model', 'textbook')).out).toMatch(/^availability {2}96 %$/m);
  });

  it('reads a configuration, and options override it', async () => {
    const directory = scratchDirectory({ 'node.yaml': CONFIG });
    const file = join(directory, 'node.yaml');
    const configured = await json('--config', file);
    expect(configured.prediction.voters).toBe(4);
    expect(configured.scenario.timing.heartbeatMs).toBe(60);
    expect(configured.origins).toMatchObject({ nodes: 'configured', mtbf: 'assumed' });
    expect(configured.notes.join('\n')).toMatch(/1 learners do not vote/);
    expect(configured.notes.join('\n')).toMatch(/an even number tolerates the failure of 1/);
    const given = await json('--config', file, '--heartbeat', '80ms', '--nodes', '3');
    expect(given.scenario.timing.heartbeatMs).toBe(80);
    expect(given.prediction.voters).toBe(3);
  });

  it('derives the silence bounds from the heartbeat, as a configuration does', async () => {
    const { timing } = (await json('--heartbeat', '200ms')).scenario;
    expect(timing).toMatchObject({ silenceMsMin: 800, silenceMsMax: 3_200 });
    const fixed = (await json('--heartbeat', '200ms', '--timeout', '500ms')).scenario.timing;
    expect(fixed).toMatchObject({ silenceMsMin: 500, silenceMsMax: 500 });
  });

  it.each([
    ['--nodes 4', /--nodes is 4: an even number tolerates the failure of 1/],
    ['--mtbf -1d', /--mtbf is -24 h: it must be above 0/],
    ['--mtbf 30', /--mtbf is "30": use a number and a unit/],
    ['--heartbeat 300ms --timeout 200ms', /--timeout is 200 ms, not above the heartbeat interval/],
    ['--zones 5', /--zones is 5: 3 nodes can be in at most 3 zones/],
    ['--silent 120%', /--silent is 120 %/],
    ['--common 120%', /--common is 120 %: it must be from 0 % to 100 %/],
    ['--rebuild never', /--rebuild is never: it must be finite and above 0/],
    ['--rtt -1ms', /--rtt is -1 ms: it must be 0 or more/],
    ['--mttr never', /--mttr is never: it must be finite and above 0/],
    ['--nodes three', /--nodes is "three": use a whole number/],
    ['--model textbook --period 2s', /--period is 2 s, but one failure takes 4 s/],
  ])('explains why %s is invalid', async (args, message) => {
    const outcome = await plan(...args.split(' '));
    expect(outcome.code).toBe(2);
    expect(outcome.out).toBe('');
    expect(outcome.err).toMatch(message);
  });

  it('reports all errors at once', async () => {
    const { err: errors } = await plan('--nodes', '4', '--mttr', '0', '--flush', '-1ms');
    expect(errors).toMatch(/--nodes[^]*--mttr|--mttr[^]*--nodes/);
    expect(errors).toMatch(/--flush/);
  });

  it('writes a self-contained report', async () => {
    const file = join(scratchDirectory(), 'report.html');
    const { code, out: output } = await plan('--html', file);
    expect(code).toBe(0);
    expect(output).toContain(file);
    const html = readFileSync(file, 'utf8');
    expect(html.match(/<svg/g)).toHaveLength(4);
    expect(html).not.toMatch(/<script|<link|src=|@import|url\(|NaN|undefined/);
    const addresses = [...html.matchAll(/https?:\/\/[^"\s<]+/g)].map(([address]) => address);
    expect(new Set(addresses)).toEqual(new Set(['http://www.w3.org/2000/svg']));
  });

  it('says where it cannot write', async () => {
    const file = join(scratchDirectory({ taken: 'by a file' }), 'taken', 'report.html');
    const { code, err: errors } = await plan('--html', file);
    expect(code).toBe(1);
    expect(errors).toMatch(/cannot write .*: choose another path/);
  });
});

describe('plots', () => {
  it('are the same on every run', () => {
    const { scenario } = assumedScenario();
    expect(planPlots(scenario)).toEqual(planPlots(scenario));
  });

  it('leave out failovers where there are none', () => {
    const { scenario } = assumedScenario();
    const members = { ...scenario.members, voters: 1, electable: 1 };
    const names = planPlots({ ...scenario, members }).map(({ name }) => name);
    expect(names).toEqual(['nodes', 'repair', 'heartbeat']);
  });
});

const CONFIG = `
nodeId: 1
dataDir: data
timing: { tickMs: 10, heartbeatTicks: 6 }
peers:
  - { id: 1, host: a, port: 1 }
  - { id: 2, host: b, port: 1 }
  - { id: 3, host: c, port: 1 }
  - { id: 4, host: d, port: 1 }
  - { id: 5, host: e, port: 1, role: learner }
`;

describe('bellwether plan with zones', () => {
  const FAILING = ['--zone-mtbf', '999h', '--zone-mttr', '1h', '--common', '0', '--mtbf', '100y'];
  const downWith = async (...args: readonly string[]): Promise<number> =>
    (await json(...FAILING, ...args)).prediction.unavailability;

  it('is down whenever the zone with the majority is', async () => {
    expect(await downWith('--placement', 'a,a,a,b,c')).toBeCloseTo(1 / 1_000, 5);
  });

  it('finds the same for an even placement as for a number of zones', async () => {
    expect(await downWith('--placement', 'a, b, c, b, c')).toBeCloseTo(
      await downWith('--nodes', '5', '--zones', '3'),
      12,
    );
  });

  it.each([
    [['--placement', 'a,b,c'], 0, ''],
    [['--placement', 'a,a,b,b'], 1, 'the loss of zone a or b'],
    [['--zones', '2'], 1, 'the loss of zone 1'],
    [[], 1, 'no zones are known'],
    [['--placement', 'a,,b'], 2, 'list the zone of each voter'],
    [['--placement', 'a,b,c', '--nodes', '5'], 2, 'omit --nodes'],
  ])('checks %j: exit code %i', async (args, code, text) => {
    expect(await plan('--check-zones', ...args)).toMatchObject({
      code,
      err: expect.stringContaining(text) as string,
    });
  });

  it('takes zones and standbys from a configuration', async () => {
    const peers = ['a', 'b', 'c', 'c, role: learner'].map(
      (zone, id) => `  - { id: ${id}, host: h${id}, port: 2888, zone: ${zone} }`,
    );
    const text = ['nodeId: 1', 'dataDir: d', 'replaceDeadAfterMs: 5000', 'peers:', ...peers];
    const file = join(scratchDirectory({ 'node.yaml': text.join('\n') }), 'node.yaml');
    const { out } = await plan('--config', file);
    expect(out).toMatch(/^3 nodes in 3 zones, 1 on standby/);
    expect(out).toMatch(/^c +2 +3 +the cluster continues$/m);
  });
});

describe('bellwether plan with a witness', () => {
  it('plans two voters, which survive a zone', async () => {
    const { code, out } = await plan('--witness', '--zones', '2', '--check-zones');
    expect(code).toBe(0);
    expect(out).toMatch(/^2 nodes in 2 zones and a witness: tolerates 1 failure, with one copy/);
    expect(out).toMatch(/^2 \+ witness +1 /m);
  });

  it('finds it in a configuration', async () => {
    const peers = 'peers: [{ id: 1, host: a, port: 2888 }, { id: 2, host: b, port: 2888 }]';
    const files = { 'a.yaml': `nodeId: 1\ndataDir: d\nwitness: kubernetes\n${peers}` };
    const { prediction } = await json('--config', join(scratchDirectory(files), 'a.yaml'));
    expect(prediction).toMatchObject({ voters: 2, failureTolerance: 1 });
  });

  it('checks its options, which imply it', async () => {
    const { code, err } = await plan('--witness-mttr', 'never');
    expect([code, err]).toEqual([2, expect.stringContaining('--witness-mttr is never')]);
  });
});

describe('bellwether plan --run', () => {
  it("adds the default lease and the program's start to a failover", async () => {
    const { code, out } = await plan('--program-start', '10s');
    expect(code).toBe(0);
    expect(out).toMatch(/^a program on 3 nodes: quorum 2/);
    expect(out).toMatch(/^crash +6\.3\d s +120 ms +10 s +16\.5 s/m);
    expect(out).not.toMatch(/to the leader|heartbeat|the start time is assumed/);
    expect(PROGRAM_DEFAULT.leaseMs).toBe(RUN_DEFAULTS.leaseMs);
  });

  it('asks for the start time, and plots its effect', async () => {
    const directory = scratchDirectory({});
    const { notes } = await json('--run', '--witness', '--plots', directory);
    expect(notes).toContainEqual(expect.stringContaining('give --program-start'));
    expect(readFileSync(join(directory, 'start.svg'), 'utf8')).not.toContain('NaN');
  });

  it.each([
    ['--heartbeat 1s', '--heartbeat describes servers'],
    ['--config node.yaml', '--config describes servers'],
    ['--lease 100ms', '--lease is 100 ms: it must be from 1 s to 24 s'],
    ['--program-start never', '--program-start is never'],
  ])('refuses %s', async (flags, message) => {
    const { code, err } = await plan('--run', ...flags.split(' '));
    expect([code, err]).toEqual([2, expect.stringContaining(message)]);
  });
});
