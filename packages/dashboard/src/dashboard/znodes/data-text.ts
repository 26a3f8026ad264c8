/* The display format of a znode's data. The data is always rendered as text, never as HTML. */

export type DataForm = 'text' | 'json' | 'hex';

export function bytesOf(base64: string): Uint8Array<ArrayBuffer> {
  return Uint8Array.from(atob(base64), (character) => character.charCodeAt(0));
}

export function base64Of(text: string): string {
  const bytes = new TextEncoder().encode(text);
  let binary = '';
  for (const byte of bytes) binary += String.fromCharCode(byte);
  return btoa(binary);
}

/** Returns undefined for invalid UTF-8 or binary data. */
export function textOf(bytes: Uint8Array): string | undefined {
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    return CONTROL.test(text) ? undefined : text;
  } catch {
    return undefined;
  }
}

// oxlint-disable-next-line no-control-regex
const CONTROL = /[\0-\x08\x0b\x0c\x0e-\x1f]/;

/** Chooses the most readable format. */
export function bestForm(bytes: Uint8Array): DataForm {
  const text = textOf(bytes);
  if (text === undefined) return 'hex';
  return /^\s*[[{]/.test(text) && indented(text) !== undefined ? 'json' : 'text';
}

/** Deeper JSON is not indented, because the indentation would be enormous. */
const DEPTH_MAX = 100;

/** Pretty-prints JSON without changing its numbers. Returns undefined for invalid JSON. */
export function indented(text: string): string | undefined {
  try {
    JSON.parse(text);
  } catch {
    return undefined;
  }
  const tokens = text.match(/"(?:[^"\\]|\\.)*"|[[\]{},:]|[^\s[\]{},:"]+/g) ?? [];
  if (depthOf(tokens) > DEPTH_MAX) return undefined;
  let depth = 0;
  const line = (): string => `\n${'  '.repeat(depth)}`;
  return tokens
    .map((token, at) => {
      if (token === '{' || token === '[') {
        if (/^[}\]]$/.test(tokens[at + 1] ?? '')) return token;
        depth++;
        return token + line();
      }
      if (token === '}' || token === ']') {
        if (/^[{[]$/.test(tokens[at - 1] ?? '')) return token;
        depth--;
        return line() + token;
      }
      if (token === ',') return token + line();
      return token === ':' ? ': ' : token;
    })
    .join('');
}

function depthOf(tokens: readonly string[]): number {
  let depth = 0;
  let deepest = 0;
  for (const token of tokens) {
    if (token === '{' || token === '[') deepest = Math.max(deepest, ++depth);
    else if (token === '}' || token === ']') depth--;
  }
  return deepest;
}

const ROW_BYTES = 16;

/** Formats bytes like `hexdump -C`. */
export function hexOf(bytes: Uint8Array): string {
  const rows: string[] = [];
  for (let at = 0; at < bytes.length; at += ROW_BYTES) {
    const part = [...bytes.subarray(at, at + ROW_BYTES)];
    const hex = part.map((byte) => byte.toString(16).padStart(2, '0')).join(' ');
    const text = part.map((byte) => (byte >= 32 && byte < 127 ? String.fromCharCode(byte) : '.'));
    rows.push(`${at.toString(16).padStart(6, '0')}  ${hex.padEnd(3 * ROW_BYTES)} ${text.join('')}`);
  }
  return rows.join('\n');
}
