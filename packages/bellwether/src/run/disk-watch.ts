import { statfs } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';

const FREE_BYTES_MIN = 2 ** 20;
const POLL_MS = 1_000;

/**
 * A replica whose log cannot grow loses its lock without notice. The log has some room reserved, so
 * a full disk leaves time for a planned move.
 */
export async function watchDisk(directory: string, onChange: (isFull: boolean) => void) {
  for (let wasFull = false; ;) {
    const space = await statfs(directory).catch(() => undefined);
    const blocks = process.getuid?.() === 0 ? space?.bfree : space?.bavail;
    const isFull =
      space !== undefined && space.blocks > 0 && blocks! * space.bsize < FREE_BYTES_MIN;
    if (isFull !== wasFull) onChange((wasFull = isFull));
    await delay(POLL_MS, undefined, { ref: false });
  }
}
