import { recoverCluster } from '@bellwether/cluster';
import type { DurableStateMachine, RecoveryResult } from '@bellwether/cluster';
import { DatabaseMachine } from './machine/database-machine.ts';
import { checkTransactions } from './options.ts';
import { loadDriver } from './sql/driver.ts';
import type { RecoverDatabaseOptions, Transactions } from './types.ts';

/**
 * Turns the data directories that survive the loss of a majority into those of a new cluster.
 *
 * @throws ClusterError as `recoverCluster`
 */
export async function recoverDatabase(options: RecoverDatabaseOptions): Promise<RecoveryResult> {
  const { transactions, ...rest } = { ...options };
  return recoverCluster({ ...rest, stateMachine: databaseStateMachine(transactions) });
}

/**
 * Returns a database's state machine, for `backupStoppedNodes` and for the `stateMachineFor` of
 * `recoverCluster` when the database is a group of a ClusterHost.
 */
export function databaseStateMachine(
  transactions: Transactions = {},
): DurableStateMachine<unknown, unknown, unknown> {
  checkTransactions(transactions);
  loadDriver();
  return new DatabaseMachine(transactions);
}
