import { digits } from '../../../common/text/digits.ts';
import { groupNoun } from '../../../common/text/group-noun.ts';
import type { OfGroups, ProblemFields, Subject, Words } from '../problem.ts';

/** The names of an application's replicas, by node id. */
export type ReplicaNames = Readonly<Record<number, string>>;

/** A failed node affects all its groups alike, so one sentence names several. */
const NAMES_MAX = 10;

/** The word and its ids, but not a part of a path, a host name or a quoted name. */
const NODES = /(?<=^|[ (])node(s?)(?: (\d+(?:(?:, | and )\d+)*)\b|(?=$|[ ,;']|[.:] ))/g;

/** How a product calls its nodes, and whether its operator has a server's commands and files. */
export class Voice {
  /** A node inside a program has no client port and no zoo.cfg. */
  readonly isEmbedded: boolean;
  readonly noun: 'node' | 'replica';
  readonly #names: ReplicaNames | undefined;

  /** @param names present in an application */
  constructor(place: 'server' | 'embedded', names?: ReplicaNames) {
    this.isEmbedded = place === 'embedded';
    this.noun = names === undefined ? 'node' : 'replica';
    this.#names = names;
  }

  /** "node 3", "replica web-1", or the address if the id is unknown. */
  name({ node, clients }: Subject): string {
    return node === null ? (clients ?? 'a member') : this.nodes([node]);
  }

  /** "node 3", or "nodes 1, 2". */
  nodes(ids: readonly number[], separator = ', '): string {
    const names = ids.map((id) => this.#names?.[id] ?? id);
    return `${this.noun}${ids.length === 1 ? '' : 's'} ${names.join(separator)}`;
  }

  /** A choice of `count` among the nodes, such as "node 2 or node 3". */
  anyOf(count: number, nodes: readonly Subject[]): string {
    const names = nodes.map((node) => this.name(node));
    if (count >= names.length) return names.join(' and ');
    return count === 1 ? names.join(' or ') : `${count} of ${names.join(', ')}`;
  }

  /** Shows a text that a node has worded. The engine knows replicas only as "node 3". */
  quote(text: string): string {
    const names = this.#names;
    if (names === undefined) return text;
    return text.replaceAll(NODES, (_, plural: string, ids: string | undefined) => {
      const named = ids?.replaceAll(/\d+/g, (id) => names[Number(id)] ?? id);
      return named === undefined ? `replica${plural}` : `replica${plural} ${named}`;
    });
  }
}

export const SERVER_VOICE = new Voice('server');

/** "node 3", or the address if the id is unknown. */
export const nodeName = (subject: Subject): string => SERVER_VOICE.name(subject);

/** `group a`, `groups a, b and 7 more`, or `database "orders"`. */
export function groupNames(
  names: readonly string[],
  { kind, groupCount = names.length }: Partial<OfGroups> = {},
): string {
  const more = groupCount > NAMES_MAX ? ` and ${digits(groupCount - NAMES_MAX)} more` : '';
  const listed = names.slice(0, NAMES_MAX).map((name) => (kind ? `"${name}"` : name));
  return `${groupNoun(kind)}${groupCount === 1 ? '' : 's'} ${listed.join(', ')}${more}`;
}

export const groupTitle = ({ name, kind }: { name: string } & Pick<OfGroups, 'kind'>): string =>
  groupNames([name], { kind: kind ?? 'machine' });

/** The sentences for a part of the catalogue. */
export type Texts<Part> = {
  readonly [Code in keyof Part & keyof ProblemFields]: (
    finding: ProblemFields[Code],
    voice: Voice,
  ) => Words;
};
