import { describe, expect, it } from 'vitest';
import { Findings } from '../../src/config/findings.ts';
import { readYamlConfig } from '../../src/config/yaml/yaml-config.ts';
import { readZooConfig } from '../../src/config/zoo-cfg/zoo-cfg.ts';

function readYaml(line: string) {
  const findings = new Findings();
  const config = readYamlConfig(`nodeId: 1\ndataDir: data\n${line}\n`, '/etc/node.yaml', findings);
  return { config, findings: findings.all.map(({ what, advice }) => `${what}: ${advice}`) };
}

describe('deprecated names in the configuration', () => {
  it.each([
    ['client: { spread: NAME }', 'cooperative', 'willing', { spread: 'willing' }],
    ['sasl: { users: {}, failures: NAME }', 'continue', 'goOn', { saslFailures: 'goOn' }],
    ['sasl: { users: {}, failures: NAME }', 'disconnect', 'end', { saslFailures: 'end' }],
    [
      'discovery: { name: zk, NAME: 3 }',
      'initialMembers',
      'founders',
      { discovery: { founders: 3 } },
    ],
    [
      'discovery: { name: zk, emptyVoter: NAME }',
      'wait',
      'waits',
      { discovery: { emptyVoter: 'waits' } },
    ],
    [
      'discovery: { name: zk, emptyVoter: NAME }',
      'vote',
      'starts',
      { discovery: { emptyVoter: 'starts' } },
    ],
  ])('%s accepts %s and %s alike', (line, name, deprecated, expected) => {
    const read = readYaml(line.replace('NAME', name));
    expect(read).toMatchObject({ config: expected, findings: [] });
    expect(readYaml(line.replace('NAME', deprecated))).toEqual(read);
  });

  it('lists only the current names in an error', () => {
    expect(readYaml('client: { spread: some }').findings).toEqual([
      'client.spread is "some": it must be one of cooperative, idle, off',
    ]);
  });

  it('rejects different numbers under the two names of initialMembers', () => {
    expect(readYaml('discovery: { name: zk, initialMembers: 3, founders: 5 }').findings).toEqual([
      expect.stringContaining('discovery.initialMembers and discovery.founders differ'),
    ]);
  });

  it.each(['cooperative', 'willing', 'Willing'])(
    'reads bellwether.spread=%s in a zoo.cfg',
    (name) => {
      const text = `dataDir=/nowhere\nclientPort=2181\nbellwether.spread=${name}\n`;
      expect(readZooConfig(text, '/nowhere/zoo.cfg', new Findings())?.spread).toBe('willing');
    },
  );
});
