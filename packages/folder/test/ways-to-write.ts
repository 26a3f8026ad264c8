/* Every way in which Linux lets a process change a file's bytes. The numbers of calls are x86-64's and arm64's. */
import * as fs from 'node:fs';
import { checked, declare, declareCall, foreign } from '../src/linux/libc.ts';

const [PROT_READ, PROT_WRITE, MAP_SHARED, MS_SYNC] = [1, 2, 1, 4];
const [IO_SETUP, IO_DESTROY, IO_GETEVENTS, IO_SUBMIT] =
  process.arch === 'x64' ? [206n, 207n, 208n, 209n] : [0n, 1n, 4n, 2n];
const [IO_URING_SETUP, IO_URING_ENTER] = [425n, 426n];
const [PUNCH_HOLE, AT_FDCWD, AT_SYMLINK_FOLLOW] = [3, -100, 0x400];
const FICLONE = 0x4004_9409n;
const O_TMPFILE = 0o20000000 | fs.constants.O_DIRECTORY;

const rawCall = declareCall('syscall', 'i64', 'u64', 'u64', 'u64', 'u64', 'u64', 'u64');
const mmap = declare('mmap', 'pointer', 'pointer', 'u64', 'i32', 'i32', 'i32', 'i64');
const munmap = declareCall('munmap', 'pointer', 'u64');
const msync = declareCall('msync', 'pointer', 'u64', 'i32');
const mprotect = declareCall('mprotect', 'pointer', 'u64', 'i32');
const fallocate = declareCall('fallocate', 'i32', 'i32', 'i64', 'i64');
const lseek = declare('lseek', 'i64', 'i32', 'i64', 'i32');
const sendfile = declareCall('sendfile', 'i32', 'i32', 'pointer', 'u64');
const splice = declareCall('splice', 'i32', 'pointer', 'i32', 'pointer', 'u64', 'u32');
const copyRange = declareCall('copy_file_range', 'i32', 'pointer', 'i32', 'pointer', 'u64', 'u32');
const pipe = declareCall('pipe', 'pointer');
const ioctl = declareCall('ioctl', 'i32', 'u64', 'i32');
const linkat = declareCall('linkat', 'i32', 'pointer', 'i32', 'pointer', 'i32');

type Argument = number | bigint | NodeJS.ArrayBufferView;

const addressOf = (it: Argument): bigint =>
  typeof it === 'object' ? foreign().ffi.getRawPointer(it) : BigInt(it);
const offsetOf = (at: number): BigInt64Array => BigInt64Array.of(BigInt(at));

function call(number: bigint, ...values: Argument[]): number {
  const [a = 0n, b = 0n, c = 0n, d = 0n, e = 0n, f = 0n] = values.map(addressOf);
  return checked(`call ${number}`, rawCall(number, a, b, c, d, e, f));
}

/** A shared mapping, which outlasts the descriptor. The file must not shrink meanwhile. */
export class Mapping {
  readonly bytes: Buffer;
  readonly #address: bigint;

  constructor(file: number, size: number, access = PROT_READ | PROT_WRITE, offset = 0n) {
    this.#address = mmap(null, BigInt(size), access, MAP_SHARED, file, offset);
    this.bytes = foreign().ffi.toBuffer(this.#address, size, false);
  }

  /** A read comes first, after which tmpfs sets no time for the write. */
  write(bytes: Buffer, at: number): this {
    if (this.bytes[at] !== undefined) bytes.copy(this.bytes, at);
    return this;
  }

  protect(access: number): this {
    checked('mprotect', mprotect(this.#address, BigInt(this.bytes.length), access));
    return this;
  }

  sync(): this {
    checked('msync', msync(this.#address, BigInt(this.bytes.length), MS_SYNC));
    return this;
  }

  close(): void {
    munmap(this.#address, BigInt(this.bytes.length));
  }
}

/** A context of Linux AIO. */
export class Aio {
  readonly #context = new BigUint64Array(1);

  constructor() {
    call(IO_SETUP, 1, this.#context);
  }

  write(file: number, bytes: Buffer, at: number): void {
    const [pwrite, length] = [1n, BigInt(bytes.length)];
    const request = new BigUint64Array(8);
    request.set([pwrite | (BigInt(file) << 32n), addressOf(bytes), length, BigInt(at)], 2);
    call(IO_SUBMIT, this.#context[0]!, 1, BigUint64Array.of(addressOf(request)));
    call(IO_GETEVENTS, this.#context[0]!, 1, 1, new BigUint64Array(4));
  }

  close(): void {
    call(IO_DESTROY, this.#context[0]!);
  }
}

function writeThroughRing(file: number, bytes: Buffer, at: number): void {
  const parameters = new Uint32Array(30);
  const ring = call(IO_URING_SETUP, 1, parameters);
  const queue = new Mapping(ring, 4_096);
  const entries = new Mapping(ring, 64, PROT_READ | PROT_WRITE, 0x1000_0000n);
  const [write, tailAt, getEvents] = [23, parameters[11]!, 1];
  entries.bytes.writeUInt8(write, 0);
  entries.bytes.writeInt32LE(file, 4);
  entries.bytes.writeBigUInt64LE(BigInt(at), 8);
  entries.bytes.writeBigUInt64LE(addressOf(bytes), 16);
  entries.bytes.writeUInt32LE(bytes.length, 24);
  queue.bytes.writeUInt32LE(1, tailAt);
  call(IO_URING_ENTER, ring, 1, 1, getEvents);
  for (const it of [queue, entries]) it.close();
  fs.closeSync(ring);
}

/** A file without a name, on the file system of `directory`. */
export const openUnnamed = (directory: string): number =>
  fs.openSync(directory, O_TMPFILE | fs.constants.O_RDWR);

export function giveName(file: number, path: Buffer): void {
  const [from, to] = [`/proc/self/fd/${file}`, Buffer.concat([path, Buffer.of(0)])];
  checked('linkat', linkat(AT_FDCWD, from, AT_FDCWD, to, AT_SYMLINK_FOLLOW));
}

/** @param file is open for reading and writing, and has a byte at `at` */
type Way = (file: number, bytes: Buffer, at: number) => unknown;

/** @param scratch a directory outside the folders, on their file system */
export function waysToWrite(scratch: string, aio: () => Aio): Readonly<Record<string, Way>> {
  const sizeOf = (file: number): number => fs.fstatSync(file).size;
  const fromFile =
    (copy: (source: number, file: number, length: bigint, at: number) => number): Way =>
    (file, bytes, at) => {
      const source = openUnnamed(scratch);
      fs.writeSync(source, bytes, 0, bytes.length, 0);
      try {
        checked('a copy', copy(source, file, BigInt(bytes.length), at));
      } finally {
        fs.closeSync(source);
      }
    };
  return {
    write: (file, bytes, at) => lseek(file, BigInt(at), 0) >= 0 && fs.writeSync(file, bytes),
    pwrite: (file, bytes, at) => fs.writeSync(file, bytes, 0, bytes.length, at),
    pwritev: (file, bytes, at) => fs.writevSync(file, [bytes.subarray(0, 1), bytes], at),
    fallocate: (file, { length }, at) =>
      checked('fallocate', fallocate(file, PUNCH_HOLE, BigInt(at), BigInt(length))),
    sendfile: fromFile((source, file, length, at) => {
      lseek(file, BigInt(at), 0);
      return sendfile(file, source, null, length);
    }),
    copy_file_range: fromFile((source, file, length, at) =>
      copyRange(source, null, file, offsetOf(at), length, 0),
    ),
    // Only some file systems have it.
    'a reflink': fromFile((source, file) => ioctl(file, FICLONE, source)),
    splice: (file, bytes, at) => {
      const ends = new Int32Array(2);
      checked('pipe', pipe(ends));
      splice(ends[0]!, null, file, offsetOf(at), BigInt(fs.writeSync(ends[1]!, bytes)), 0);
      for (const it of ends) fs.closeSync(it);
    },
    io_uring: writeThroughRing,
    'Linux AIO': (file, bytes, at) => aio().write(file, bytes, at),
    'a brief mapping': (file, bytes, at) =>
      new Mapping(file, sizeOf(file)).write(bytes, at).close(),
    'a mapping and msync': (file, bytes, at) =>
      new Mapping(file, sizeOf(file)).write(bytes, at).sync().close(),
    mprotect: (file, bytes, at) =>
      new Mapping(file, sizeOf(file), PROT_READ)
        .protect(PROT_READ | PROT_WRITE)
        .write(bytes, at)
        .close(),
  };
}
