import { X509Certificate } from 'node:crypto';
import { CertificateAuthority, titled, whyNoCertificates } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { refusalAsPeer, type PeerRules } from '../src/shared/transport/peer-identity.ts';

const reason = whyNoCertificates();
const BOTH = { extensions: ['extendedKeyUsage = serverAuth,clientAuth'] };
const CLIENT = { onlyFor: 'clientAuth' };
const MEMBERS = ['db1.example', 'db2.example', 'zk-0.zk.team1.svc', '10.0.0.1'];

describe.skipIf(reason !== undefined)(titled('the certificate of a caller', reason), () => {
  const authorities = new Map<string, CertificateAuthority>();
  function issue(hosts: readonly string[], terms: object = {}, by = 'company CA'): X509Certificate {
    if (!authorities.has(by)) authorities.set(by, new CertificateAuthority(by));
    return new X509Certificate(authorities.get(by)!.issue(hosts, terms).cert);
  }
  let own: X509Certificate | undefined;
  function refusal(shown: X509Certificate, claimed: string[] = [], rules?: Partial<PeerRules>) {
    own ??= issue(['db1.example', 'localhost']);
    return refusalAsPeer(shown, 'the caller', { claimed, members: MEMBERS }, { own, ...rules });
  }

  it.each<[string, string[], object]>([
    ['the next number', ['db14.example'], BOTH],
    ['the next number as its common name', [], { name: 'db4.example' }],
    ['the next address', ['10.0.0.4'], { name: 'db4.example' }],
    ["the members' wildcard", ['*.zk.team1.svc'], { name: 'zk' }],
  ])('is accepted under an unknown id with %s', (_what, hosts, terms) => {
    expect(refusal(issue(hosts, terms))).toBeUndefined();
  });

  it.each<[string, string[], object]>([
    ['no host at all', [], { name: 'app' }],
    ["a host in the members' domain", ['app1.example'], BOTH],
    ['an alias of this node', ['app.example', 'localhost'], BOTH],
    ["an address in the members' subnet", ['10.0.0.9'], { name: 'app' }],
    ['the wildcard of another namespace', ['*.zk.team2.svc'], { name: 'db1.example' }],
    ['a host of another namespace', ['zk-0.zk.team2.svc'], { name: 'db1.example' }],
  ])('is refused under an unknown id with %s', (_what, hosts, terms) => {
    expect(refusal(issue(hosts, terms))).toContain('add the name to tls.peerNames');
  });

  it('is accepted with any name if `bellwether certificates` made it for a node', () => {
    const by = 'Bellwether CA 0123abcd';
    expect(refusal(issue(['alpha'], BOTH, by))).toBeUndefined();
    expect(refusal(issue([], { name: 'app' }, by))).toBeDefined();
  });

  it("is refused for clientAuth only, also with a member's name or without name checks", () => {
    const shown = issue([], { ...CLIENT, name: 'db2.example' });
    expect(refusal(shown, ['db2.example'])).toContain("is a client's");
    expect(refusal(shown, ['db2.example'], { checkNames: false })).toContain("is a client's");
  });

  it('must match peerNames where the member list does not decide', () => {
    const peerNames = ['Node-*.example.'];
    const [listed, numbered] = [issue(['node-a.example']), issue(['db4.example'])];
    expect(refusal(listed, [], { peerNames })).toBeUndefined();
    expect(refusal(numbered, [], { peerNames })).toBeDefined();
    expect(refusal(issue(['fd00::4']), [], { peerNames: ['fd00::*'] })).toBeUndefined();
    expect(refusal(issue(['node-a.b.example']), [], { peerNames })).toBeDefined();
    expect(refusal(listed, ['db2.example'], { peerNames })).toContain('not for db2.example');
    expect(refusal(listed, ['db2.example'], { peerNames, checkNames: false })).toBeUndefined();
    expect(refusal(numbered, ['db2.example'], { peerNames, checkNames: false })).toBeDefined();
  });

  it.each([
    ['zk-1.zk.test.', 'zk-1.zk.test.'],
    ['zk-1.zk.test.', 'zk-1.zk.test'],
    ['zk-1.zk.test', 'ZK-1.zk.test.'],
    ['*.ZK.test.', 'zk-1.zk.test'],
    ['*.zk.test', 'zk_1.zk.test.'],
    ['fe80::1', 'FE80:0::1%eth0'],
  ])('for %s matches the member %s', (name, host) => {
    expect(refusal(issue([name]), [host])).toBeUndefined();
  });

  it.each<[string[], object, string, string]>([
    [['*.zk.test'], {}, 'a.b.zk.test', 'a wildcard matches one label'],
    [['*.test'], {}, 'a.test', 'needs two labels after it'],
    [['other'], { name: 'db2' }, 'db2', 'the common name is ignored'],
    [[], { name: '10.0.0.2' }, '10.0.0.2', 'an address must be an IP entry'],
  ])('for %s %j is refused for %s with the cause', (hosts, terms, host, cause) => {
    expect(refusal(issue(hosts, terms), [host])).toContain(cause);
  });
});
