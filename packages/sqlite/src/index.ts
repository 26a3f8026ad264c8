/** Replicated SQLite. The `bellwether` package re-exports it as `bellwether/sqlite`. */
export { ClusterError, isClusterError } from '@bellwether/cluster';
export { isSqlError, SqlError, type SqlErrorCode } from './errors.ts';
export { openDatabase } from './open-database.ts';
export { databaseStateMachine, recoverDatabase } from './recovery.ts';
export { restoreTable } from './restore/restore-table.ts';
export type * from './types.ts';
