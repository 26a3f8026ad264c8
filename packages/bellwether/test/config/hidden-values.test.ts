import { join } from 'node:path';
import { expect, test } from 'vitest';
import { outcomeOf } from '../support/outcome.ts';
import { scratchDirectory } from '../support/scratch.ts';

const SECRET = 'hunter2';

/** The output of a configuration check. */
async function checked(name: string, lines: string): Promise<string> {
  const file = join(scratchDirectory({ [name]: `${lines}\n` }), name);
  const { out, err } = await outcomeOf('serve', file, '--check');
  expect(out + err).not.toBe('');
  return out + err;
}

test.each([
  `tls: { key: a.pem, ca: ca.pem, passwort: ${SECRET} }`,
  `tls: { key: a.pem, ca: ca.pem, password: ${SECRET}`,
  `tls: { key: a.pem, ca: ca.pem, password: "${SECRET} }`,
  `digest: { superUser: root:${SECRET} }`,
  `digest: { superUser: "root:{{${SECRET}}}" }`,
  `sasl: { users: ${SECRET} }`,
  `sasl: { users: { 'ann smith': ${SECRET} } }`,
  `sasl: { users: { ann: ${SECRET}, ben: \${BEN} } }`,
  `sasl: { users: { ann: *${SECRET} } }`,
  `sasl:\n  users:\n    ann: ${SECRET}: x`,
  `sasl:\n  users:\n\tann: ${SECRET}`,
])('no YAML error shows a password: %s', async (lines) => {
  expect(await checked('node.yaml', `nodeId: 1\ndataDir: data\n${lines}`)).not.toContain(SECRET);
});

test.each([
  `ssl.keyStore.pasword=${SECRET}`,
  `SSL.KEYSTORE.PASSWORD=${SECRET}`,
  `ssl.keyStore.password=${SECRET}\nssl.keyStore.password=${SECRET}`,
  `ssl.{{ side }}.password=${SECRET}`,
  `DigestAuthenticationProvider.superDigest=super:${SECRET}`,
  `SASLAuthenticationProvider.superPasswort=${SECRET}`,
])('no zoo.cfg error shows a password: %s', async (lines) => {
  expect(await checked('zoo.cfg', `dataDir=data\nclientPort=2181\n${lines}`)).not.toContain(SECRET);
});

test('a password that begins with a star is distinguished from an alias', async () => {
  const lines = 'nodeId: 1\ndataDir: data\nsasl: { users: { ann: *secret } }';
  expect(await checked('node.yaml', lines)).toMatch(
    /node\.yaml:3:\d+: a value that begins with \* is an alias, .*: quote it/,
  );
});
