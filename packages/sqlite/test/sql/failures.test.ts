import { expect, it } from 'vitest';
import { translate } from '../../src/sql/failures.ts';

it.each([
  [{ code: 'SQLITE_IOERR_SHORT_READ' }, 'STATE_DAMAGED'],
  [{ errcode: 522 }, 'STATE_DAMAGED'],
  [{ code: 'SQLITE_IOERR_WRITE' }, 'SQLITE_IOERR_WRITE'],
])('counts a truncated file as damage, unlike other I/O errors: %j', (fields, code) => {
  expect(translate(Object.assign(new Error('disk I/O error'), fields))).toMatchObject({ code });
});
