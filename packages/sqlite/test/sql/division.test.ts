import { expect, it, onTestFinished, vi } from 'vitest';
import { statementOf } from '../../src/adapters/common.ts';

it("warns once when an ORM's whole number may make a division drop its fraction", () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => undefined);
  onTestFinished(() => warn.mockRestore());
  statementOf('SELECT minutes / ? FROM t WHERE id = ?', [0.5, 1]);
  statementOf('SELECT minutes * 1.0 / ? FROM t', [60]);
  statementOf('SELECT minutes / CAST(? AS INTEGER) FROM t', [60]);
  statementOf("SELECT '/' || ? FROM t", [60]);
  expect(warn).not.toHaveBeenCalled();
  statementOf('SELECT ?, minutes / ? FROM t', ['a', 60]);
  statementOf('SELECT ? / minutes FROM t', [60]);
  expect(warn.mock.calls).toEqual([[expect.stringContaining('minutes / ?'), 'DatabaseWarning']]);
});
