import { execFileSync } from 'node:child_process';
import { parseAllDocuments } from 'yaml';
import { NAMESPACE } from './control-plane.ts';
import { CHART } from './tools.ts';

/** The chart's manifests with these values. @throws with Helm's error */
export function render(...values: readonly string[]): string {
  const set = `--set=${['fullnameOverride=zk', ...values].join(',')}`;
  const args = ['template', 'zk', CHART, `--namespace=${NAMESPACE}`, '--kube-version=1.30.0', set];
  return execFileSync('helm', args, { encoding: 'utf8', stdio: 'pipe' });
}

/** The object of this kind and name among them. */
export function objectIn(manifests: string, kind: string, name: string): unknown {
  return parseAllDocuments(manifests)
    .find((one) => one.get('kind') === kind && one.getIn(['metadata', 'name']) === name)
    ?.toJS();
}
