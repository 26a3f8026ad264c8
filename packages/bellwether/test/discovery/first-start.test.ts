import { describe, expect, it } from 'vitest';
import { firstStart, type Inputs, type Waiting } from '../../src/node/discovery/bootstrap.ts';
import { numberInName } from '../../src/node/discovery/named-nodes.ts';
import { waitingView } from '../../src/node/discovery/waiting-view.ts';
import { configurationOf, viewOf } from '../health/support.ts';

const discovery = { name: 'zk.test', founders: 3, peerPort: 2888, emptyVoter: 'waits' } as const;
const named = (...ids: number[]) => ids.map((id) => ({ id, host: `db${id}.test`, port: 2181 }));

function startOf(id: number, change: Partial<Inputs> = {}): string {
  const usual = { discovery, named: named(1, 2, 3), views: [], hasData: false, unclear: undefined };
  const next = firstStart({ id, ...usual, ...change });
  return 'start' in next
    ? `${next.start} ${next.members.map((one) => one.id).join()}`
    : next.waitsFor;
}

describe('the first start of a node that discovers the others', () => {
  it('bootstraps a cluster only on the lowest node, and only with all initial members', () => {
    expect(startOf(1)).toBe('founds 1,2,3');
    expect(startOf(2)).toContain('node 1 bootstraps the cluster');
    expect(startOf(2, { named: named(2, 3) })).toContain('names 2 nodes');
    expect(startOf(1, { named: named(1, 2, 3, 4) })).toContain('names 4 nodes');
    expect(startOf(1, { discovery: { ...discovery, founders: undefined } })).toMatch(/^no member/);
    expect(startOf(4)).toContain('does not name node 4');
  });

  it('does not bootstrap while a possible member is unreachable', () => {
    expect(startOf(1, { unclear: 'db2: no answer' })).toBe('db2: no answer');
  });

  it('proposes its member list while it waits, and does not mistake a proposal for a cluster', () => {
    const known = { discovery, named: named(1, 2, 3), views: [], hasData: false };
    const next = firstStart({ id: 1, ...known, unclear: 'db2: connection refused' }) as Waiting;
    const proposal = waitingView(1, next.waitsFor, next.proposes);
    expect(startOf(2, { views: [proposal] })).toContain('node 1 bootstraps the cluster');
    // An earlier release does not know the field, and opens no port until it has a list.
    const { waitsFor: _, ...asEarlierReleasesReadIt } = proposal;
    expect(startOf(2, { views: [asEarlierReleasesReadIt] })).toBe('founds 1,2,3');
  });

  it('does not let empty initial members vote while another one is silent', () => {
    const views = [viewOf(1, { mode: null, term: 0 })];
    expect(startOf(2, { views, unclear: 'db3: no answer' })).toBe('db3: no answer');
  });

  it('does not join the cluster that its recovered data replaces', () => {
    const views = [viewOf(3, { mode: null, term: 17, applied: 500 })];
    const recovered = { hasData: true, initialIndex: 2 ** 40 };
    expect(startOf(2, { ...recovered, views })).toContain('node 1 bootstraps the cluster');
    expect(startOf(1, { ...recovered, views })).toBe('founds 1,2,3');
  });

  it('leaves an empty voter to the consensus when the others check identities', () => {
    const history = { id: 'a1', description: 'history a1 (bootstrap)', foreign: [] };
    expect(startOf(2, { views: [viewOf(1, { mode: null, history })] })).toBe('founds 1,2,3');
  });

  it('takes the initial members from a member, whatever DNS says by then', () => {
    const views = [viewOf(1, { mode: null, term: 0 })];
    expect(startOf(2, { views, named: named(1, 2, 3, 4, 5) })).toBe('founds 1,2,3');
  });

  it('joins a cluster that started without it, has changed, or is a single node', () => {
    expect(startOf(4, { views: [viewOf(1)], named: named(1, 4) })).toBe('joins 1,4');
    const changed = viewOf(1, { configuration: configurationOf([1, 2, 3], '9a') });
    expect(startOf(2, { views: [changed] })).toBe('joins 1,2,3');
    const single = viewOf(2, { configuration: '', voters: [2], mode: 'standalone' });
    expect(startOf(1, { views: [single] })).toBe('joins 1,2,3');
  });

  it('takes no list from a node that waits to be added', () => {
    expect(startOf(2, { views: [viewOf(3, { voters: [] })] })).toMatch(/^no member/);
  });

  it('keeps a voter that lost its data out of an election', () => {
    const views = [viewOf(3, { mode: null })];
    expect(startOf(2, { views })).toContain('a voter without data');
    expect(startOf(2, { views: [...views, viewOf(1)] })).toBe('founds 1,2,3');
    expect(startOf(2, { views, hasData: true })).toBe('founds 1,2,3');
    const eager = { ...discovery, emptyVoter: 'starts' } as const;
    expect(startOf(2, { views, discovery: eager })).toBe('founds 1,2,3');
  });

  it('reads the id from the first label of a name', () => {
    const names = [
      'zk-0',
      'db12.eu1.test',
      'k8s-007.test.',
      'db.eu1',
      '127.0.0.1',
      'db12345678901',
    ];
    expect(names.map(numberInName)).toEqual([0, 12, 7, undefined, undefined, undefined]);
  });
});
