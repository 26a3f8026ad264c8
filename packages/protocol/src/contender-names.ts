/* The znode names of lock recipes, which the client writes and the server's reports recognize. */

/**
 * The naming scheme of contender znodes. It determines interoperability, because kazoo and Curator
 * each recognize only their own names.
 */
export type Layout = 'kazoo' | 'curator';

/** The kind of hold that a contender requests. */
export type Role = 'exclusive' | 'write' | 'read' | 'latch' | 'lease';

const NAMES: Readonly<Record<Layout, Readonly<Record<Role, string>>>> = {
  // kazoo uses lock names for write locks and elections; its leases have no sequence number.
  kazoo: {
    exclusive: '__lock__',
    write: '__lock__',
    read: '__rlock__',
    latch: '__lock__',
    lease: '__lease__',
  },
  curator: {
    exclusive: 'lock-',
    write: '__WRIT__',
    read: '__READ__',
    latch: 'latch-',
    lease: 'lease-',
  },
};

/** A name that several roles share stands for the first of them. */
const ROLES: ReadonlyMap<string, Role> = new Map(
  Object.values(NAMES)
    .flatMap((names) => Object.entries(names).map(([role, name]) => [name, role as Role] as const))
    .reverse(),
);
/** The sequence number has ten digits, and a minus sign after it overflows. */
const CONTENDER = new RegExp(`(${[...ROLES.keys()].join('|')})(-?\\d{10})$`);

/** A holder or waiter, from any client library. */
export interface Contender {
  readonly name: string;
  readonly sequence: number;
  readonly isReader: boolean;
  /** The role as far as the name shows it: kazoo's layout has only `exclusive` and `read` locks. */
  readonly role: Role;
}

/** Returns the unique name prefix by which a contender finds its znode after a lost reply. */
export function uniquePrefix(layout: Layout, id: string): string {
  return layout === 'kazoo' ? id.replaceAll('-', '') : `_c_${id}-`;
}

/** The name of a new contender, to which the server appends a number. */
export function contenderName(layout: Layout, role: Role, id: string): string {
  return `${uniquePrefix(layout, id)}${NAMES[layout][role]}`;
}

/** Returns the children that are contenders, in any layout, in arrival order. */
export function sortContenders(children: readonly string[]): readonly Contender[] {
  const contenders: Contender[] = [];
  for (const name of children) {
    const contender = toContender(name);
    if (contender !== undefined) contenders.push(contender);
  }
  return contenders.sort((a, b) => a.sequence - b.sequence);
}

/** Returns all children: each counts as a semaphore lease, and kazoo's have no sequence number. */
export function sortAll(children: readonly string[]): readonly Contender[] {
  const contenders = children.map(
    (name): Contender =>
      toContender(name) ?? { name, sequence: -1, isReader: false, role: 'lease' },
  );
  return contenders.sort((a, b) => a.sequence - b.sequence);
}

/** Returns undefined for any other name. */
export function toContender(name: string): Contender | undefined {
  const match = CONTENDER.exec(name);
  if (match === null) return undefined;
  const role = ROLES.get(match[1]!)!;
  return { name, sequence: Number(match[2]), isReader: role === 'read', role };
}
