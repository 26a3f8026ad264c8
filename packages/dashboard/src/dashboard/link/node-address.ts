import type { NodeSeen } from './messages.ts';

/** Returns a node's base URL, or undefined if this browser cannot reach it. */
export function addressOf({ pages }: NodeSeen, here: URL): string | undefined {
  if (pages === null) return undefined;
  const { host, port } = pages;
  // A loopback address is unreachable from another machine.
  if (isLoopback(host) && !isLoopback(here.hostname)) return undefined;
  const name = isLoopback(host) ? here.hostname : host;
  const bracketed = name.includes(':') && !name.startsWith('[') ? `[${name}]` : name;
  return `${here.protocol}//${bracketed}:${port}/`;
}

function isLoopback(name: string): boolean {
  return name === 'localhost' || /^\[?::1\]?$/.test(name) || /^127\.[\d.]+$/.test(name);
}
