/*
 * RC2 decryption in CBC mode (RFC 2268). Old PKCS12 files encrypt their certificates with it, and
 * the OpenSSL in Node.js lacks it.
 */

const PERMUTATION = Buffer.from(
  'd978f9c419ddb5ed28e9fd794aa0d89dc67e37832b76538e624c6488448bfba2' +
    '179a59f587b34f1361456d8d09817d32bd8f40eb86b77b0bf09521225c6b4e82' +
    '54d66593ce60b21c7356c014a78cf1dc1275ca1f3bbee4d1423dd430a33cb626' +
    '6fbf0eda4669075727f21d9bbc944303f811c7f690ef3ee706c3d52fc8661ed7' +
    '08e8eade8052eef784aa72ac354d6a2a961ad2715a1549744b9fd05e0418a4ec' +
    'c2e0416e0f51cbcc2491af50a1f47039997c3a8523b8b47afc02365b25559731' +
    '2d5dfa98e38a92ae05df2910676cbac9d300e6cfe19ea82c6316013f58e289a9' +
    '0d38341bab33ffb0bb480c5fb9b1cd2ec5f3db47e5a59c770aa62068fe7fc1ad',
  'hex',
);
const EXPANDED_BYTES = 128;
const BLOCK_BYTES = 8;
const ROTATIONS = [1, 2, 3, 5] as const;

/** Section 2, for an effective key length of all the bits that `key` has. */
function expandKey(key: Buffer): Uint16Array {
  const bytes = Buffer.alloc(EXPANDED_BYTES);
  const substitute = (index: number): number => PERMUTATION[index & 0xff] ?? 0;
  const at = (index: number): number => bytes[index] ?? 0;
  key.copy(bytes);
  for (let i = key.length; i < EXPANDED_BYTES; i++) {
    bytes[i] = substitute(at(i - 1) + at(i - key.length));
  }
  const last = EXPANDED_BYTES - key.length;
  bytes[last] = substitute(at(last));
  for (let i = last - 1; i >= 0; i--) bytes[i] = substitute(at(i + 1) ^ at(i + key.length));
  return Uint16Array.from({ length: EXPANDED_BYTES / 2 }, (_, i) => bytes.readUInt16LE(2 * i));
}

/** Section 4: one block, in place. */
function decryptBlock(words: Uint16Array, key: Uint16Array): void {
  const word = (index: number): number => words[index & 3] ?? 0;
  let next = key.length - 1;
  for (let round = 15; round >= 0; round--) {
    for (let i = 3; i >= 0; i--) {
      const rotation = ROTATIONS[i] ?? 0;
      const turned = (word(i) >>> rotation) | (word(i) << (16 - rotation));
      const mixed = (word(i - 1) & word(i - 2)) + (~word(i - 1) & word(i - 3));
      words[i] = turned - (key[next--] ?? 0) - mixed;
    }
    if (round !== 11 && round !== 5) continue;
    for (let i = 3; i >= 0; i--) words[i] = word(i) - (key[word(i - 1) & 63] ?? 0);
  }
}

/**
 * @returns the plaintext without its padding
 * @throws RangeError if the padding shows that the key is wrong
 */
export function decryptRc2(data: Buffer, key: Buffer, iv: Buffer): Buffer {
  const expanded = expandKey(key);
  const text = Buffer.alloc(data.length);
  const words = new Uint16Array(BLOCK_BYTES / 2);
  for (let start = 0; start + BLOCK_BYTES <= data.length; start += BLOCK_BYTES) {
    for (let i = 0; i < words.length; i++) words[i] = data.readUInt16LE(start + 2 * i);
    decryptBlock(words, expanded);
    const chained = start === 0 ? iv : data.subarray(start - BLOCK_BYTES, start);
    for (let i = 0; i < words.length; i++) {
      text.writeUInt16LE((words[i] ?? 0) ^ chained.readUInt16LE(2 * i), start + 2 * i);
    }
  }
  const padding = text.at(-1) ?? 0;
  const isPadded = padding >= 1 && padding <= BLOCK_BYTES && data.length % BLOCK_BYTES === 0;
  if (!isPadded || text.subarray(-padding).some((byte) => byte !== padding)) {
    throw new RangeError('wrong padding');
  }
  return text.subarray(0, -padding);
}
