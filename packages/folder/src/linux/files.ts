/* Calls on files that Node.js lacks. The numbers are those of x86-64 and arm64. */
import { fstatSync, openSync } from 'node:fs';
import { constants } from 'node:os';
import { checked, declareCall, foreign, lastError } from './libc.ts';

const [F_SETSIG, F_SETLEASE, F_DUPFD_CLOEXEC] = [10, 1024, 1030];
const [F_RDLCK, F_UNLCK] = [0, 2];
const CLOCK_REALTIME_COARSE = 5;
const POLLPRI = 2;

const fcntl = declareCall('fcntl', 'i32', 'i32', 'i32');
const setfsuid = declareCall('setfsuid', 'u32');
const setfsgid = declareCall('setfsgid', 'u32');
const clockGettime = declareCall('clock_gettime', 'i32', 'pointer');
const poll = declareCall('poll', 'pointer', 'u64', 'i32');
const syscall = declareCall('syscall', 'i64', 'i64', 'i64', 'pointer');

/**
 * In a container, root lacks the capabilities that stand in for being the owner of a file or a
 * process. This thread alone takes the owner's place. Other users stay who they are.
 */
export function asOwner<T>({ uid, gid }: { uid: number; gid: number }, action: () => T): T {
  if (process.geteuid!() !== 0) return action();
  const [oldGid, oldUid] = [setfsgid(gid), setfsuid(uid)];
  try {
    return action();
  } finally {
    setfsuid(oldUid);
    setfsgid(oldGid);
  }
}

/**
 * False if no process has the file open for writing, or mapped from such a descriptor. That is when
 * the kernel grants a read lease, which is returned at once. Undefined for another user's file, and
 * on a file system without leases.
 *
 * @param descriptor open for reading only
 */
export function hasWriter(descriptor: number): boolean | undefined {
  const lease = (): string | undefined =>
    fcntl(descriptor, F_SETLEASE, F_RDLCK) === 0
      ? void fcntl(descriptor, F_SETLEASE, F_UNLCK)
      : lastError();
  // A writer that comes meanwhile would cause SIGIO, which ends a process. SIGURG is ignored.
  fcntl(descriptor, F_SETSIG, constants.signals.SIGURG);
  let refusal = lease();
  if (refusal === 'EACCES') refusal = asOwner(fstatSync(descriptor), lease);
  return refusal === undefined ? false : refusal === 'EAGAIN' || undefined;
}

/** Unlike a further `open`, it causes no event. */
export const duplicate = (descriptor: number): number =>
  checked('fcntl', fcntl(descriptor, F_DUPFD_CLOEXEC, 0));

const TIME = new BigInt64Array(2);

/** The clock of the files' times. It advances with the kernel's ticks. */
export function fileClockMs(): number {
  clockGettime(CLOCK_REALTIME_COARSE, TIME);
  return Number(TIME[0]) * 1e3 + Number(TIME[1]) / 1e6;
}

let mountTable: Int32Array | undefined;
let mountChanges = 0;

/** A number that rises when something has been mounted or unmounted since the previous call. */
export function mountGeneration(): number {
  mountTable ??= Int32Array.of(openSync('/proc/self/mountinfo', 'r'), POLLPRI);
  if (poll(mountTable, 1n, 0) !== 0) mountChanges += 1;
  return mountChanges;
}

const ARCHITECTURES: Readonly<Record<string, { id: number; ioSetup: number; seccomp: bigint }>> = {
  x64: { id: 0xc000_003e, ioSetup: 206, seccomp: 317n },
  arm64: { id: 0xc000_00b7, ioSetup: 0, seccomp: 277n },
};
const [SET_MODE_FILTER, FLAG_SPEC_ALLOW] = [1n, 4n];
const [RET_ERRNO, RET_ALLOW] = [0x5_0000, 0x7fff_0000];

let isAioBarred = false;

/**
 * Makes Linux AIO fail with ENOSYS for this thread and its later children, as in a kernel without it.
 * It has no effect unless the process has CAP_SYS_ADMIN or `no_new_privs`. Setting that flag here
 * would disable the program's setuid helpers.
 */
export function barAio(): void {
  const architecture = ARCHITECTURES[process.arch];
  if (isAioBarred || architecture === undefined) return;
  // An instruction of classic BPF is its code, two jumps and its operand.
  const load = (offset: number) => [0x20, offset];
  const skipUnless = (value: number, count: number) => [0x15 | (count << 24), value];
  const answer = (value: number) => [0x06, value];
  const filter = Uint32Array.from(
    [
      load(4),
      skipUnless(architecture.id, 3),
      load(0),
      skipUnless(architecture.ioSetup, 1),
      answer(RET_ERRNO | constants.errno.ENOSYS),
      answer(RET_ALLOW),
    ].flat(),
  );
  const program = BigUint64Array.of(BigInt(filter.length / 2), foreign().ffi.getRawPointer(filter));
  isAioBarred = syscall(architecture.seccomp, SET_MODE_FILTER, FLAG_SPEC_ALLOW, program) === 0;
}
