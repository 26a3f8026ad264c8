import { ErrorCode } from '@bellwether/protocol';
import { isValidPath } from '../path.ts';

/**
 * Returns the error for a path that was not found. Validating the path only here keeps it off the
 * fast path, since an existing znode's path is always valid.
 */
export function missing(path: string): ErrorCode {
  return isValidPath(path) ? ErrorCode.noNode : ErrorCode.badArguments;
}
