import type { Stat } from '@bellwether/client';

const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

/** Decodes UTF-8; undefined if the bytes are invalid. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    return strict.decode(bytes);
  } catch {
    return undefined;
  }
}

/**
 * Makes znode data safe for a terminal. Control characters other than newlines and tabs are escaped
 * (`\x1b`), and data that is not UTF-8 is shown in hexadecimal.
 */
export function forTerminal(bytes: Uint8Array): string {
  const text = textOf(bytes);
  return text === undefined ? Buffer.from(bytes).toString('hex') : escaped(text, /[^\P{C}\n\t]/gu);
}

/** Makes a path or name safe for a terminal; newlines and tabs are escaped too. */
export function nameForTerminal(name: string): string {
  return escaped(name, /\p{C}/gu);
}

/** JSON that also escapes the control characters above U+001F, which `JSON.stringify` keeps. */
export function jsonForTerminal(value: unknown, indent?: number): string {
  const escape = (unit: string): string => `\\u${unit.charCodeAt(0).toString(16).padStart(4, '0')}`;
  const json = JSON.stringify(value, undefined, indent);
  return json.replaceAll(/[^\P{C}\n]/gu, (char) => char.split('').map(escape).join(''));
}

/** `\p{C}` includes control characters and bidirectional marks. */
function escaped(text: string, pattern: RegExp): string {
  return text.replaceAll(pattern, (char) => {
    const code = char.codePointAt(0)!.toString(16);
    return code.length > 2 ? `\\u{${code}}` : `\\x${code.padStart(2, '0')}`;
  });
}

export function statLines(stat: Stat): readonly string[] {
  const when = (ms: number, zxid: number): string =>
    `${new Date(ms).toISOString()}, zxid 0x${zxid.toString(16)}`;
  return [
    `version   ${stat.version}`,
    `bytes     ${stat.dataLength}`,
    `children  ${stat.numChildren}`,
    `created   ${when(stat.ctime, stat.czxid)}`,
    `changed   ${when(stat.mtime, stat.mzxid)}`,
    ...(stat.ephemeralOwner === 0 ? [] : [`session   0x${stat.ephemeralOwner.toString(16)}`]),
  ];
}
