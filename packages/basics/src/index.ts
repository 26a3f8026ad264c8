/**
 * Helpers that several packages share. For Bellwether's own packages.
 *
 * @packageDocumentation
 * @internal
 */

export { onceAborted } from './abort-listeners.ts';
export { CALL_OPTIONS, type CallOptions } from './call-options.ts';
export { inCallersContext, keepListenersContexts } from './caller-context.ts';
export { containerMemoryBytes } from './container-memory.ts';
export { diagnoseTls, type SilentEnd } from './tls/diagnose.ts';
export { explainTls } from './tls/explain.ts';
export { AddressBook, limitTime, lookupIn, names, prepareNames, type Lookup } from './names.ts';
export {
  isEveryInterface,
  isServiceName,
  isUnknownName,
  lookUpAddresses,
  lookUpNames,
  lookUpHere,
  lookUpService,
  mayBePartialAnswer,
  mayResolveLater,
  useSystemLookup,
} from './name-servers.ts';
export { closest, editDistance, suggestion } from './nearest.ts';
export { kindOf, problemInOptions, NO_OPTIONS, withDefaults } from './options.ts';
export type { Given, KnownOptions, OptionRule } from './options.ts';
export { checkHolder } from './held.ts';
export { describeJsonLoss } from './json-loss.ts';
export { LoopDelay } from './loop-delay.ts';
export { realTime, sleep, type RealTime } from './real-time.ts';
export { quantileIn, Summary, type Measured } from './summary.ts';
export { clearTimer, rethrowLater, setTimer, type Timer } from './timers.ts';
export { isTlsAlert, TlsError, tlsRequired, type TlsFailure } from './tls/error.ts';
export { TlsAcceptor, type OnHandshake } from './tls/acceptor.ts';
export {
  certificateOf,
  dayOf,
  noCertificate,
  refusalOfCertificate,
  refusalOfNames,
  type CertificateOwner,
} from './tls/certificate-check.ts';
export {
  canonicalHost,
  coversHost,
  describeNames,
  namesOf,
  serverNameFor,
  subjectLine,
} from './tls/certificate-names.ts';
export { allowsUsage, isIssuedForNode } from './tls/key-usage.ts';
export {
  certificatesIn,
  chainOf,
  endMsOf,
  isIssuedBy,
  isSelfSigned,
  pinsNodes,
  startMsOf,
} from './tls/chain.ts';
export { revocationListsOf, withNodeRules } from './tls/client-options.ts';
export {
  octetsOf,
  oidOf,
  partAt,
  partsOf,
  readDer,
  TAG,
  integerOf,
  type DerValue,
} from './tls/der.ts';
export {
  adviceOnExpiry,
  datedCertificate,
  datedList,
  daysLeft,
  describeExpiry,
  expiryNotices,
  overdueMs,
  watchExpiry,
  type DatedCertificate,
  type ExpiryNotice,
} from './tls/expiry.ts';
export { isRevoked, readRevocationList, splitLists } from './tls/revocation-list.ts';
export { subjectField, subjectOf } from './tls/subject.ts';
export { contextOptions, type KeyMaterial } from './tls/key-material.ts';
export { TLS_PROBE_PROTOCOL } from './tls/probes.ts';
export { detectTls, TLS_FIRST_BYTE, type WireSecurity } from './tls/detect.ts';
export {
  describeDialFailure,
  describeHandshakeFailure,
  isUnknownAuthority,
  WAS_REVOKED,
} from './tls/failure-messages.ts';
