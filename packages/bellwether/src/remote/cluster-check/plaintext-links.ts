import type { ServerAnswer } from '../server-answer.ts';

/** Two nodes that are connected. */
export type Link = readonly [node: number, other: number];

/**
 * The peer connections without TLS, as reported by the nodes.
 *
 * @returns null if no node has TLS
 */
export function plaintextLinks(answers: readonly ServerAnswer[]): readonly Link[] | null {
  const views = answers.flatMap(({ view }) => view ?? []);
  // Releases without TLS do not report this.
  const isTls = views.some(({ peersInClear }) => Array.isArray(peersInClear));
  const links = new Map<string, Link>();
  for (const { node, peers, peersInClear } of views) {
    for (const peer of peersInClear ?? peers.filter((it) => it.connected).map((it) => it.node)) {
      const link = [Math.min(node, peer), Math.max(node, peer)] as const;
      links.set(link.join(), link);
    }
  }
  return isTls ? [...links.values()].sort(([a, b], [c, d]) => a - c || b - d) : null;
}

/** A line for the report; undefined if no node has TLS. */
export function linksText(links: readonly Link[] | null): string | undefined {
  if (links === null) return undefined;
  if (links.length === 0) return 'all known connections between nodes use TLS';
  const names = links.map(([node, other]) => `${node} and ${other}`);
  return `still without TLS: the connections between nodes ${names.join(', ')}`;
}
