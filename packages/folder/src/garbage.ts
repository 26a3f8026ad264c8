import { LIMITS, YoungCollector } from '@bellwether/cluster/internal';

let collector: YoungCollector | undefined;
let bytesSince = 0;

/**
 * Every byte of a change passes through several buffers, which V8 would keep until they force a
 * full collection. It sets a flag of the process, which is always Bellwether's own.
 */
export function onBuffersUsed(bytes: number): void {
  if ((bytesSince += bytes) < LIMITS.youngBytesMax / 4) return;
  bytesSince = 0;
  (collector ??= new YoungCollector()).poll();
}
