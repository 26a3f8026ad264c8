import { type DatedCertificate, watchExpiry } from '@bellwether/basics';
import type { Logger } from '../common/log/logger.ts';

/** Logs upcoming expiries until the returned function is called. */
export function logExpiry(inUse: () => readonly DatedCertificate[], log: Logger): () => void {
  return watchExpiry(inUse, ({ level, text }) =>
    log.event(level === 'error' ? 'certificateEnded' : 'certificateEnds', text),
  );
}
