/* Calls on sockets that Node.js lacks. */
import { checked, declareCall } from './libc.ts';

const FAMILIES = { IPv4: 2, IPv6: 10 } as const;
const SOCK_STREAM = 1;
const SOCK_CLOEXEC = 0x80000;
const IPPROTO_IP = 0;
const IP_BIND_ADDRESS_NO_PORT = 24;
const ON = Int32Array.of(1);

const socket = declareCall('socket', 'i32', 'i32', 'i32');
const setsockopt = declareCall('setsockopt', 'i32', 'i32', 'i32', 'buffer', 'u32');

/**
 * Returns the descriptor of a TCP socket that gets its port when it connects, and not when it is
 * bound to an address. A port from `bind` is lost to the whole machine for a minute after its close.
 */
export function socketWithLatePort(family: keyof typeof FAMILIES): number {
  const fd = checked('socket', socket(FAMILIES[family], SOCK_STREAM | SOCK_CLOEXEC, 0));
  // The socket also works in a sandbox that lacks the option.
  setsockopt(fd, IPPROTO_IP, IP_BIND_ADDRESS_NO_PORT, ON, ON.byteLength);
  return fd;
}
