const TWO_TO_32 = 0x1_0000_0000;

/** Formats a zxid as ZooKeeper's logs and tools do. */
export function zxidText(zxid: number): string {
  return `0x${zxid.toString(16)}`;
}

/** Parses `0x1f` or `31`. Returns undefined for other text and for unsafe integers. */
export function zxidOfText(text: string): number | undefined {
  const zxid = Number(text);
  return /^(0x[\da-f]+|\d+)$/i.test(text) && Number.isSafeInteger(zxid) ? zxid : undefined;
}

export function epochOf(zxid: number): number {
  return Math.floor(zxid / TWO_TO_32);
}

/** Returns the base zxid of an epoch. Its first transaction has the next zxid. */
export function firstZxidOf(epoch: number): number {
  return epoch * TWO_TO_32;
}
