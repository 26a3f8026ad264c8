/* Browser stand-ins for the Node.js functions that a node calls. See node-in-browser.ts. */

const POLYNOMIAL = 0xedb88320;

/** CRC-32 (IEEE 802.3) of `bytes`, continued from `seed`. */
export function crc32(bytes: Uint8Array, seed = 0): number {
  let crc = ~seed;
  for (const byte of bytes) {
    crc ^= byte;
    for (let bit = 0; bit < 8; bit += 1) crc = (crc >>> 1) ^ (crc & 1 ? POLYNOMIAL : 0);
  }
  return ~crc >>> 0;
}

/** The directory of a path of the simulated disk. */
export const dirname = (path: string): string =>
  path.slice(0, Math.max(0, path.lastIndexOf('/'))) || '/';

export const basename = (path: string): string => path.slice(path.lastIndexOf('/') + 1);

/** Replaces `real-time.ts` of `basics`. */
export const realTime = {
  nowMs: () => performance.now(),
  wallMs: () => Date.now(),
  setTimeout: (action: () => void, delayMs: number) => setTimeout(action, delayMs),
  clearTimeout: (timer: number | undefined) => clearTimeout(timer),
  queueMicrotask: (action: () => void) => queueMicrotask(action),
};
export const sleep = (delayMs: number): Promise<void> =>
  new Promise((resolve) => setTimeout(resolve, delayMs));
