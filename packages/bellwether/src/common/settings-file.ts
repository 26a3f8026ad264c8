import { isUtf8 } from 'node:buffer';
import { readFileSync } from 'node:fs';

const SAMPLE_BYTES = 1_024;

/**
 * Reads a configuration file in any common encoding, and normalizes its line endings.
 *
 * @throws the file system's error
 */
export function readSettingsFile(path: string): string {
  return decodeSettings(readFileSync(path));
}

/** Decodes UTF-8, UTF-16 with or without a byte order mark, or else Latin-1. */
export function decodeSettings(bytes: Buffer): string {
  const text = textOf(bytes)
    .replace(/^\uFEFF/, '')
    .replace(/\r\n?/g, '\n');
  return text.endsWith(DOS_END) ? text.slice(0, -1) : text;
}

/** The DOS end-of-file marker. */
const DOS_END = '\u001A';

function textOf(bytes: Buffer): string {
  const order = byteOrderOf(bytes);
  // Drop a trailing odd byte, which cannot be part of a UTF-16 character.
  const whole = bytes.subarray(0, bytes.length - (bytes.length % 2));
  if (order === 'little') return whole.toString('utf16le');
  if (order === 'big') return Buffer.from(whole).swap16().toString('utf16le');
  return isUtf8(bytes) ? bytes.toString('utf8') : decodeMixed(bytes);
}

const UTF_8_CHARACTER =
  /[\u00C2-\u00DF][\u0080-\u00BF]|[\u00E0-\u00EF][\u0080-\u00BF]{2}|[\u00F0-\u00F4][\u0080-\u00BF]{3}|[\u0080-\u00FF]/g;

/** Decodes Latin-1, or a mix of UTF-8 and Latin-1 left by different editors. */
function decodeMixed(bytes: Buffer): string {
  const latin1 = new TextDecoder('windows-1252');
  return bytes.toString('latin1').replace(UTF_8_CHARACTER, (character) => {
    const own = Buffer.from(character, 'latin1');
    return own.length > 1 ? own.toString('utf8') : latin1.decode(own);
  });
}

/**
 * Detects the byte order of UTF-16; undefined for other encodings. Configuration files are mostly
 * ASCII, so in UTF-16 every other byte is 0.
 */
function byteOrderOf(bytes: Buffer): 'little' | 'big' | undefined {
  const mark = bytes.length < 2 ? 0 : bytes.readUInt16BE(0);
  if (mark === 0xfffe) return 'little';
  if (mark === 0xfeff) return 'big';
  const sample = bytes.subarray(0, SAMPLE_BYTES);
  const zerosAt = (parity: 0 | 1): number =>
    sample.reduce((sum, byte, at) => (byte === 0 && at % 2 === parity ? sum + 1 : sum), 0);
  if (zerosAt(0) === zerosAt(1)) return undefined;
  return zerosAt(1) > zerosAt(0) ? 'little' : 'big';
}
