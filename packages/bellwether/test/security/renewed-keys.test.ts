import { mkdirSync, renameSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, onTestFinished, test } from 'vitest';
import type { KeyMaterial } from '@bellwether/basics';
import { type KeyFiles, loadKeys } from '../../src/tls/load-keys.ts';
import { RenewedKeys } from '../../src/tls/renewed-keys.ts';
import { scratchDirectory } from '../support/scratch.ts';
import { PASSWORD, storeText } from './stores.ts';

const pairOf = (kind: 'ec' | 'rsa'): string => storeText(`${kind}.key`) + storeText(`${kind}.crt`);

/** Watches keys, and records their callbacks. */
function watch(files: KeyFiles) {
  const renewed: KeyMaterial[] = [];
  const troubles: string[] = [];
  let told: () => void;
  const keys = new RenewedKeys({
    files,
    onRenewed: (material) => {
      renewed.push(material);
      told?.();
    },
    onError: (text) => {
      troubles.push(text);
      told?.();
    },
  });
  onTestFinished(() => keys.close());
  const next = new Promise<void>((resolve) => {
    told = resolve;
  });
  return { keys, renewed, troubles, next };
}

describe('files that are replaced', () => {
  test('are reloaded automatically, also through links that Kubernetes swaps', async () => {
    const directory = scratchDirectory({
      'one/tls.pem': pairOf('ec'),
      'two/tls.pem': pairOf('rsa'),
    });
    symlinkSync('one', join(directory, '..data'));
    symlinkSync('..data/tls.pem', join(directory, 'tls.pem'));
    const files = { keyStore: { path: join(directory, 'tls.pem') } };
    const { keys, renewed, next } = watch(files);
    const before = keys.material;
    symlinkSync('two', join(directory, '..data_new'));
    renameSync(join(directory, '..data_new'), join(directory, '..data'));
    await next;
    expect(renewed).toEqual([loadKeys(files).material]);
    expect(keys.material).toBe(renewed[0]);
    expect(keys.material).not.toEqual(before);
    expect(keys.certificates.map(({ subject }) => subject)).toEqual(['CN=rsa,O=Acme']);
  });

  test('that are broken are reported once, and the old ones stay', async () => {
    const directory = scratchDirectory({ 'tls.pem': pairOf('ec') });
    const path = join(directory, 'tls.pem');
    const { keys, renewed, troubles, next } = watch({ keyStore: { path } });
    const before = keys.material;
    writeFileSync(path, storeText('rsa.key') + storeText('ec.crt'));
    await next;
    await keys.check();
    await keys.check();
    expect(troubles).toEqual([
      `${path}: the certificate does not match the private key: use the certificate that ` +
        'was issued for this key (the previous files stay in use)',
    ]);
    rmSync(path);
    await keys.check();
    expect(troubles[1]).toContain('no such file');
    expect(keys.material).toBe(before);
    writeFileSync(path, pairOf('ec'));
    await keys.check();
    expect(renewed).toEqual([]);
    writeFileSync(path, pairOf('rsa'));
    await keys.check();
    expect(renewed).toHaveLength(1);
    expect(troubles).toHaveLength(2);
  });

  test('a new password file counts, and files that are only touched do not', async () => {
    const encrypted = storeText('ec.crt') + storeText('ec-encrypted-3des.key');
    const directory = scratchDirectory({
      'tls.pem': encrypted,
      password: PASSWORD,
      ca: storeText('root.crt'),
    });
    const [path, passwordPath] = [join(directory, 'tls.pem'), join(directory, 'password')];
    const trustStore = { path: join(directory, 'ca') };
    const { keys, renewed, troubles } = watch({ keyStore: { path, passwordPath }, trustStore });
    writeFileSync(path, encrypted);
    await keys.check();
    expect(renewed).toEqual([]);
    writeFileSync(passwordPath, 'hunter2');
    await keys.check();
    expect(troubles).toEqual([expect.stringContaining('the password is wrong')]);
    writeFileSync(passwordPath, PASSWORD);
    writeFileSync(trustStore.path, storeText('above.crt'));
    await keys.check();
    expect(renewed.map(({ ca }) => ca.length)).toEqual([2]);
  });
});

test('a consumer that throws on the new files keeps the old ones', async () => {
  const path = join(scratchDirectory({ 'tls.pem': pairOf('ec') }), 'tls.pem');
  const troubles: string[] = [];
  const keys = new RenewedKeys({
    files: { keyStore: { path } },
    onRenewed: () => {
      throw new Error('not that one');
    },
    onError: (text) => troubles.push(text),
  });
  onTestFinished(() => keys.close());
  const before = keys.material;
  writeFileSync(path, pairOf('rsa'));
  await keys.check();
  expect(troubles).toEqual(['not that one (the previous files stay in use)']);
  expect(keys.material).toBe(before);
});

test('that are broken at startup cause an immediate error', () => {
  const directory = scratchDirectory();
  mkdirSync(join(directory, 'tls.pem'));
  const files = { keyStore: { path: join(directory, 'tls.pem') } };
  expect(() => watch(files)).toThrow('it is a directory');
});
