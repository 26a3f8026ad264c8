/** @internal For the command line. */
export { isSqlError } from './errors.ts';
export { type DatabaseSummary, saveDatabase, summarizeDatabase } from './files/offline.ts';
export { copyWithJournals } from './import/source.ts';
export { appliedIndexOf, replayMachine, statementsIn } from './history.ts';
export { databaseStateMachine } from './recovery.ts';
export { loadDriver } from './sql/driver.ts';
export { classify } from './sql/classify.ts';
export { sourceOf, statementsOf, tokensOf } from './sql/tokens.ts';
export { decodeScript, previewOf } from './import/sql-file.ts';
export { loadFile } from './import/load.ts';
export { scriptCommand } from './sql/commands.ts';
export { beginsAsDump } from './sql/dump.ts';
export { countersPragma } from './sql/counters.ts';
export { savepointSql } from './sql/steps.ts';
export { isModification } from './sql/executor.ts';
