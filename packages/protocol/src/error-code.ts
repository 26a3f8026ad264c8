import { namesOf } from './code-names.ts';

/**
 * The error code of a reply (KeeperException.Code). Codes above apiError are server or connection
 * faults, where a retry may help; codes below it are about the request itself.
 */
export const ErrorCode = {
  ok: 0,
  systemError: -1,
  /** In a failed multi, the result of the operations after the one that failed. */
  runtimeInconsistency: -2,
  dataInconsistency: -3,
  connectionLoss: -4,
  marshallingError: -5,
  unimplemented: -6,
  operationTimeout: -7,
  badArguments: -8,
  unknownSession: -12,
  newConfigNoQuorum: -13,
  reconfigInProgress: -14,
  apiError: -100,
  noNode: -101,
  noAuth: -102,
  badVersion: -103,
  noChildrenForEphemerals: -108,
  nodeExists: -110,
  notEmpty: -111,
  sessionExpired: -112,
  invalidCallback: -113,
  invalidACL: -114,
  authFailed: -115,
  sessionMoved: -118,
  notReadOnly: -119,
  ephemeralOnLocalSession: -120,
  noWatcher: -121,
  requestTimeout: -122,
  reconfigDisabled: -123,
  sessionClosedRequireSaslAuth: -124,
  quotaExceeded: -125,
  throttledOp: -127,
} as const;
export type ErrorCode = (typeof ErrorCode)[keyof typeof ErrorCode];

const names: ReadonlyMap<number, string> = /* @__PURE__ */ namesOf(ErrorCode);

/** Returns the name of an error code, or a string such as `unknown(-7777)`. */
export function errorCodeName(code: number): string {
  return names.get(code) ?? `unknown(${code})`;
}
