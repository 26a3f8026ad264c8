/*
 * Repairs a replica whose file has failed its verification. Such a file may still answer nearly all
 * queries, and the peers may have the same damage, for example from one imported file. So the
 * replica gives up its file only when another has verified its own.
 */
import { isClusterError } from '@bellwether/cluster';
import type { Condition } from '../machine/commands.ts';
import { ignore, type Log, type Replica, untimed } from '../replica.ts';

const CONSEQUENCE =
  'This replica sends no copy, and replaces its file as soon as a peer has an intact one. If ' +
  'none has, run REINDEX for a damaged index, or else restore a backup';

export function repairWhenPossible({ cluster, machine }: Replica, log: Log): void {
  let found: { readonly error: Error; readonly state: unknown } | undefined;
  const report = (file: Condition['file']) =>
    cluster.propose({ kind: 'condition', file }, untimed());
  const repair = (): void => {
    const { state } = machine;
    if (state === undefined || found?.state !== state) return;
    // A REINDEX may have removed the damage since.
    state.store.verifier.verify().catch((error: unknown) => {
      if (machine.state === state) machine.reportIfDamage(error);
    });
  };
  const askPeers = (): void => {
    report('damaged').catch((failure: unknown) => {
      // A peer of version 1 cannot verify its file, but always sends it.
      if (isClusterError(failure, 'VERSION_NOT_SUPPORTED')) repair();
    });
  };
  machine.on('unverified', (error) => {
    if (found?.error === error) return;
    const isNew = found?.state !== machine.state || found?.error.message !== error.message;
    found = { error, state: machine.state };
    if (isNew) log(`the database file is damaged: ${error.message}. ${CONSEQUENCE}`, 'warn');
    askPeers();
  });
  machine.on('condition', ({ file }, origin) => {
    if (origin === cluster.id) return;
    if (file === 'intact') return repair();
    machine.state?.store.verifier
      .verify()
      .then(() => report('intact'))
      .catch(ignore);
  });
}
