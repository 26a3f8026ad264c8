import { randomUUID } from 'node:crypto';
import { chownSync, mkdirSync, readdirSync, renameSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Pod, Secret, Volume } from './objects.ts';

/** Creates a pod's mounts below `volumes`. Its claims are below `claims`, and outlive it. */
export function layVolumes(
  { spec }: Pod,
  secrets: readonly Secret[],
  { volumes, claims }: { readonly volumes: string; readonly claims: string },
): void {
  mkdirSync(volumes, { recursive: true });
  for (const { name, mountPath } of spec.containers[0].volumeMounts) {
    const { secret, persistentVolumeClaim: claim } = spec.volumes.find((one) => one.name === name)!;
    const mounted = join(volumes, mountPath);
    const path = claim === undefined ? mounted : join(claims, claim.claimName);
    mkdirSync(path, { recursive: true });
    if (claim !== undefined) symlinkSync(path, mounted);
    if (secret === undefined) chownSync(path, 1000, 1000);
    else laySecret(secret, secrets, path);
  }
}

/** Gives the mounts of a running pod the present content of their Secrets. */
export function updateSecrets({ spec }: Pod, secrets: readonly Secret[], volumes: string): void {
  for (const { name, mountPath } of spec.containers[0].volumeMounts) {
    const { secret } = spec.volumes.find((one) => one.name === name)!;
    if (secret !== undefined) laySecret(secret, secrets, join(volumes, mountPath));
  }
}

/** As in a kubelet, each file is a link through `..data`, which one rename replaces. */
function laySecret(
  { secretName, optional, items }: NonNullable<Volume['secret']>,
  secrets: readonly Secret[],
  directory: string,
): void {
  const data = secrets.find(({ metadata }) => metadata.name === secretName)?.data;
  if (data === undefined && optional === true) return;
  if (data === undefined) throw new Error(`there is no Secret ${secretName}`);
  const version = `..${randomUUID()}`;
  const isFirst = readdirSync(directory).length === 0;
  mkdirSync(join(directory, version));
  for (const { key, path } of items ?? Object.keys(data).map((one) => ({ key: one, path: one }))) {
    writeFileSync(join(directory, version, path), Buffer.from(data[key]!, 'base64'));
    if (isFirst) symlinkSync(join('..data', path), join(directory, path));
  }
  symlinkSync(version, join(directory, '..data_tmp'));
  renameSync(join(directory, '..data_tmp'), join(directory, '..data'));
}

/** NAME=VALUE, with the fields of the pod, Secrets and earlier variables filled in. */
export function variablesOf(
  { metadata, spec }: Pod,
  secrets: readonly Secret[],
): readonly string[] {
  const fields = new Map([['metadata.name', metadata.name]]);
  for (const [label, value] of Object.entries(metadata.labels ?? {})) {
    fields.set(`metadata.labels['${label}']`, value);
  }
  const values = new Map<string, string>();
  for (const { name, value, valueFrom } of spec.containers[0].env ?? []) {
    const filled = value?.replace(/\$\((\w+)\)/g, (all, other: string) => values.get(other) ?? all);
    const { fieldRef, secretKeyRef: from } = valueFrom ?? {};
    const secret =
      from && atob(secrets.find((it) => it.metadata.name === from.name)!.data[from.key]!);
    values.set(name, filled ?? secret ?? fields.get(fieldRef?.fieldPath ?? '') ?? '');
  }
  return [...values].map((pair) => pair.join('='));
}
