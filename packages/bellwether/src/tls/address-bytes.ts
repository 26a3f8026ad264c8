import { isIPv4 } from 'node:net';

/** The 4 or 16 bytes of an IP address. */
export function addressBytes(address: string): Buffer {
  if (isIPv4(address)) return Buffer.from(address.split('.').map(Number));
  const [head = '', tail] = address.replace(/%.*/, '').split('::');
  const front = groupsOf(head);
  const back = groupsOf(tail ?? '');
  return Buffer.concat([front, Buffer.alloc(16 - front.length - back.length), back]);
}

/** Groups of two bytes each; the last may be written as an IPv4 address. */
function groupsOf(text: string): Buffer {
  const groups = text.split(':').filter((group) => group !== '');
  return Buffer.concat(
    groups.map((group) =>
      isIPv4(group) ? addressBytes(group) : Buffer.from(group.padStart(4, '0'), 'hex'),
    ),
  );
}
