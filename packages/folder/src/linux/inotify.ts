/* inotify(7). `fs.watch` reports no opens, hides overflows, and cannot be read at a given moment. */
import { closeSync } from 'node:fs';
import { checked, declare, declareCall, foreign } from './libc.ts';

export const IN = {
  MODIFY: 0x2,
  ATTRIB: 0x4,
  CLOSE_WRITE: 0x8,
  OPEN: 0x20,
  /** Both moves, CREATE and DELETE. */
  NAMES: 0x3c0,
  /** DELETE_SELF and MOVE_SELF. */
  SELF: 0xc00,
  Q_OVERFLOW: 0x4000,
  IGNORED: 0x8000,
  ONLYDIR: 0x100_0000,
  DONT_FOLLOW: 0x200_0000,
  ISDIR: 0x4000_0000,
} as const;

/** Replacing a mask can lose an event. */
const MASK_ADD = 0x2000_0000;
const NONBLOCK_CLOEXEC = 0o4000 | 0o2000000;
const [UV_POLL, UV_READABLE] = [8, 1];
const HEADER_BYTES = 16;
const EVENT_BYTES_MAX = HEADER_BYTES + 256;

const init = declareCall('inotify_init1', 'i32');
const addWatch = declareCall('inotify_add_watch', 'i32', 'pointer', 'u32');
const removeWatch = declareCall('inotify_rm_watch', 'i32', 'i32');
const read = declareCall('read', 'i32', 'pointer', 'u64');
const malloc = declare('malloc', 'pointer', 'u64');
const handleSize = declare('uv_handle_size', 'u64', 'i32');
const pollInit = declare('uv_poll_init', 'i32', 'pointer', 'pointer', 'i32');
const pollStart = declare('uv_poll_start', 'i32', 'pointer', 'i32', 'function');
const unref = declare('uv_unref', 'void', 'pointer');
const closeHandle = declare('uv_close', 'void', 'pointer', 'function');

/** @param name has one character for each byte. It is empty for the watched file itself */
export type OnInotifyEvent = (watch: number, mask: number, name: string) => void;

/** One queue. It has an event before the call that caused it returns. */
export class Inotify {
  readonly #descriptor = checked('inotify_init', init(NONBLOCK_CLOEXEC));
  readonly #buffer = Buffer.allocUnsafeSlow(64 * 1024);
  readonly #words = new Int32Array(this.#buffer.buffer);
  readonly #handle = malloc(handleSize(UV_POLL));
  readonly #callback: bigint;

  /** @param onReadable is called in each turn of the event loop while there are events */
  constructor(onReadable: () => void) {
    const { ffi, library } = foreign();
    // An exception must not pass through libuv.
    const onPolled = (): void => void setImmediate(onReadable);
    this.#callback = library.registerCallback({ arguments: ['pointer', 'i32', 'i32'] }, onPolled);
    pollInit(ffi.getCurrentEventLoop(), this.#handle, this.#descriptor);
    pollStart(this.#handle, UV_READABLE, this.#callback);
    unref(this.#handle);
  }

  /** Adds to the events of a file's watch, and returns its number. @throws system errors */
  add(place: string, mask: number): number {
    const path = Buffer.from(`${place}\0`, 'latin1');
    return checked('inotify_add_watch', addWatch(this.#descriptor, path, mask | MASK_ADD));
  }

  remove(watch: number): void {
    removeWatch(this.#descriptor, watch);
  }

  /** Passes on a batch of events. Returns false if that was all that the queue had. */
  read(onEvent: OnInotifyEvent): boolean {
    const buffer = this.#buffer;
    const length = read(this.#descriptor, buffer, BigInt(buffer.length));
    const word = (at: number): number => this.#words[at / 4]!;
    for (let at = 0; at < length;) {
      const start = at + HEADER_BYTES;
      const end = start + word(at + 12);
      const name = end > start ? buffer.toString('latin1', start, buffer.indexOf(0, start)) : '';
      onEvent(word(at), word(at + 4), name);
      at = end;
    }
    return length > buffer.length - EVENT_BYTES_MAX;
  }

  close(): void {
    const { library } = foreign();
    closeHandle(this.#handle, library.getSymbol('free'));
    library.unregisterCallback(this.#callback);
    closeSync(this.#descriptor);
  }
}
