import { closeSync, fstatSync } from 'node:fs';
import { isatty } from 'node:tty';

const STANDARD_STREAMS = [0, 1, 2];

/**
 * Lets this process exit normally after its terminal has hung up. On exit, Node.js resets the
 * terminal and aborts if that fails, but it skips closed descriptors.
 */
export function exitWithoutTerminal(): void {
  process.on('exit', () => STANDARD_STREAMS.filter(isLostTerminal).forEach(closeSync));
}

/**
 * A hung-up terminal is a character device but not a TTY. So is /dev/null, which is safe to close.
 */
function isLostTerminal(descriptor: number): boolean {
  try {
    return fstatSync(descriptor).isCharacterDevice() && !isatty(descriptor);
  } catch {
    return false;
  }
}
