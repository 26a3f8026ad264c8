import { describe, expect, it } from 'vitest';
import { parseAnnouncement, type Announcement } from '../../src/service/formation/announcement.ts';
import { LocalApplication } from '../../src/service/formation/local-application.ts';

const flags = { isRunning: true, isLeaving: false, isClosing: false };
const NEW: Announcement = {
  ...flags,
  name: 'app',
  id: 1,
  host: '127.0.0.1',
  port: 7400,
  appliedIndex: 0,
  peers: [],
};
const memberOf = (id: string): Announcement => ({ ...NEW, cluster: { id, replaces: [] } });

function application(confinedTo: string | undefined, stored?: string) {
  const reports: string[] = [];
  const local = new LocalApplication({
    name: 'app',
    confinedTo,
    storedCluster: () => stored,
    onWarning: (text) => reports.push(`warning: ${text}`),
    onAmbiguity: ({ message }) => reports.push(`error: ${message}`),
  });
  const judge = (own: Announcement, peer: Announcement) => [
    local.excludes(peer, () => own),
    ...reports,
  ];
  return { local, judge, reports };
}

describe('a local replica with the default name', () => {
  const elsewhere = { ...memberOf('theirs'), confinedTo: '/blog' };

  it('joins those in its directory, and those that have been given that name', () => {
    expect(application('/blog').judge(NEW, elsewhere)).toEqual([false]);
    expect(application('/shop').judge(NEW, memberOf('theirs'))).toEqual([false]);
    expect(application(undefined).judge(NEW, elsewhere)).toEqual([false]);
  });

  it('does not start beside one in another directory', () => {
    const error = expect.stringMatching(/^error: .* runs in \/blog, and this one in \/shop/);
    expect(application('/shop').judge(NEW, elsewhere)).toEqual([true, error]);
  });

  it('keeps hearing the members of the cluster that it is in, or has on disk', () => {
    expect(application('/shop').judge(memberOf('theirs'), elsewhere)).toEqual([false]);
    expect(application('/shop', 'theirs').judge(NEW, elsewhere)).toEqual([false]);
  });

  it('stays apart from another cluster, and says so', () => {
    const warning = expect.stringMatching(/^warning: .*share no state/);
    expect(application('/shop').judge(memberOf('ours'), elsewhere)).toEqual([true, warning]);
  });
});

it('another secret is a mistake only under the same name and user', () => {
  const { local, reports } = application(undefined);
  const { user } = local.publicFields;
  const isForeign = (peer: Partial<Announcement>) => local.excludesDenying({ ...NEW, ...peer });
  expect([isForeign({ user }), isForeign({}), isForeign({ name: 'blog', user })]).toEqual([
    false,
    false,
    true,
  ]);
  expect(reports).toEqual([]);
  expect(isForeign({ user: 54_321 })).toBe(true);
  expect(reports).toEqual([expect.stringContaining('belongs to user 54321')]);
});

it('an announcement may have the field `application` of release 0.5.0, but no malformed one', () => {
  const parses = (fields: object) =>
    parseAnnouncement(JSON.stringify({ ...NEW, ...fields })) !== undefined;
  expect(parses({ application: ['a'], confinedTo: '/shop', user: 0 })).toBe(true);
  expect([parses({ confinedTo: 7 }), parses({ user: 'root' })]).toEqual([false, false]);
});
