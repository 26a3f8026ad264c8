const SECRET = 0xb341_5c00n;
const MULTIPLIER = 0x5_deec_e66dn;
const MASK = (1n << 48n) - 1n;
const PASSWORD_BYTES = 16;

/**
 * Derives a ZooKeeper session's password from its id (ZooKeeperServer.generatePasswd): the first
 * bytes of a java.util.Random seeded with the id.
 */
export function zookeeperPassword(sessionId: bigint): Uint8Array {
  let seed = (sessionId ^ SECRET ^ MULTIPLIER) & MASK;
  const password = new Uint8Array(PASSWORD_BYTES);
  for (let at = 0; at < PASSWORD_BYTES; at += 4) {
    seed = (seed * MULTIPLIER + 0xbn) & MASK;
    const random = Number(seed >> 16n);
    for (let i = 0; i < 4; i++) password[at + i] = (random >>> (8 * i)) & 0xff;
  }
  return password;
}
