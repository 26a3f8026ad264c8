import { isClusterError } from '@bellwether/cluster';
import { isSqlError, type ResultSet } from '@bellwether/sqlite';
import { countersPragma, isModification } from '@bellwether/sqlite/internal';
import { UserError } from '../../common/user-error.ts';
import { classified, type Step } from './sql-input.ts';

/** @returns the result of each step, or none at all */
type Write = (steps: readonly Step[]) => Promise<ResultSet[]>;
type Use = ReturnType<typeof useOf>;

/**
 * The session's `last_insert_rowid()` and `changes()`. A replica of 0.4.0 does not keep them for its
 * callers, so each write begins by restoring them. They are undefined after a write without a result.
 */
export class SqlCounters {
  #rowid: number | bigint | undefined = 0;
  #changes: number | undefined = 0;

  /** @throws UserError if the steps need a value that is unknown */
  async around(steps: readonly Step[], write: Write): Promise<ResultSet[]> {
    const uses = steps.map(useOf);
    if (!uses.some(isAny)) return write(steps);
    const needsRowid = uses.find((it) => it.readsRowid || it.inserts)?.readsRowid === true;
    const needsChanges = uses.find((it) => it.readsChanges || it.modifies)?.readsChanges === true;
    const [rowid, changes] = [this.#rowid, needsChanges ? this.#changes : 0];
    if (needsRowid && rowid === undefined) throw unknown('last_insert_rowid');
    if (changes === undefined) throw unknown('changes');
    const last = uses.findLastIndex((it) => it.modifies);
    if (last >= 0) this.#changes = undefined;
    if (uses.some((it) => it.inserts)) this.#rowid = undefined;
    try {
      const text = countersPragma(rowid ?? 0, changes);
      const [, ...results] = await write([{ text, opening: 'pragma', line: 0 }, ...steps]);
      const result = results[last];
      if (result === undefined) return results;
      this.#changes = result.changes;
      if (rowid !== undefined || result.lastInsertRowid !== 0) this.#rowid = result.lastInsertRowid;
      return results;
    } catch (error) {
      const isOld = isClusterError(error, 'VERSION_NOT_SUPPORTED');
      if (isOld && !needsRowid && !needsChanges) return write(steps);
      if (!isSqlError(error)) throw error;
      this.#rowid = rowid;
      if (error.statementIndex !== undefined) error.statementIndex--;
      throw error;
    }
  }
}

export const usesCounters = (step: Step): boolean => isAny(useOf(step));

const isAny = (use: Use): boolean => use.modifies || use.readsRowid || use.readsChanges;

function useOf(step: Step) {
  const statement = classified(step);
  const modifies = statement !== undefined && isModification(statement);
  // A view or trigger only stores its calls.
  const calls = modifies || statement?.kind === 'query' || statement?.kind === 'createTable';
  return {
    modifies,
    inserts: modifies && !/^(update|delete) /.test(step.opening),
    readsRowid: calls && statement.counterCalls.includes('rowid'),
    readsChanges: calls && statement.counterCalls.includes('changes'),
  };
}

const unknown = (name: string): UserError =>
  new UserError(
    `${name}() is unknown after a write that failed, or ran with foreign keys off or during an ` +
      'upgrade: put both statements between BEGIN and COMMIT',
  );
