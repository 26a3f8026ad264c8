/* The messages of `joinCluster`, for a user who has flags and variables in place of its options. */
import type { AppLogger } from '../app/index.ts';
import type { Logger } from '../common/log/logger.ts';

const TERMS: readonly (readonly [RegExp, string])[] = [
  [/,? or use discovery 'local'[^.]*/g, ''],
  [/\. A script beside a running replica needs no port.*/g, ''],
  [/`?\bdataDir\b`?/g, '--state-dir'],
  [/`?\bexpectedReplicas\b`?/g, 'BELLWETHER_EXPECTED_REPLICAS'],
  [/`?\bminCopies\b`?/g, 'BELLWETHER_MIN_COPIES'],
  [/`(port|host|secret|witness)`/g, 'BELLWETHER_$1'],
  [/`name`/g, '--name'],
  [/\btls\.material\.(cert|ca)\b/g, '--$1'],
  [
    /pass a renewed one to renewCertificates, or replace the file of a command's.*/,
    'replace its file',
  ],
  [/, which can end its singletons and locks.*/, ', which can cost this replica its lease'],
  [
    /^the session has ended, with its locks.*/,
    'this replica was cut off or paused, and joins anew',
  ],
];

export function inRunTerms(message: string): string {
  const text = TERMS.reduce((it, [term, own]) => it.replace(term, own), message);
  return text.replace(/BELLWETHER_[a-z]+/g, (name) => name.toUpperCase());
}

/** The cluster's ordinary events would bury the program's output, so they are for debugging. */
export function clusterLog(log: Logger): AppLogger {
  const as = (level: 'debug' | 'warn' | 'error') => (line: string) =>
    log[level](inRunTerms(line.replace(/^bellwether: /, '')));
  return { info: as('debug'), warn: as('warn'), error: as('error') };
}
