import type { ZnodeId } from './layout.ts';
import type { Links } from './links.ts';
import type { Paths } from './paths.ts';
import type { Row } from './row.ts';

/** A znode's children at one moment, unaffected by later changes. */
export interface ChildList {
  readonly length: number;
  nameAt(position: number): string;
  /** Call once for each time the list was obtained, and do not read it afterwards. */
  release(): void;
}

interface OpenList extends ChildList {
  users: number;
  /** The zxid of the last change of children. */
  readonly pzxid: number;
  /** Znodes created later are not in the list. */
  readonly czxidMax: number;
  /** Names of children deleted since, whose rows may have been reused. */
  readonly gone: Map<ZnodeId, string>;
}

/** Returns the offset at which a child's name starts in its path. */
export const nameStartBelow = ({ path }: Row): number => (path === '/' ? 1 : path.length + 1);

/** The child lists that are currently being read. */
export class ChildLists {
  private readonly paths: Paths;
  private readonly links: Links;
  /** By parent, newest last. */
  private readonly open = new Map<ZnodeId, OpenList[]>();

  constructor(paths: Paths, links: Links) {
    this.paths = paths;
    this.links = links;
  }

  /** Callers share a list while the children are unchanged. */
  of(parent: Row): ChildList {
    const newest = this.open.get(parent.id)?.at(-1);
    const list = newest?.pzxid === parent.pzxid ? newest : this.add(parent);
    list.users++;
    return list;
  }

  beforeRemoval(parent: Row, child: Row): void {
    if (this.open.size === 0) return;
    const name = child.path.slice(nameStartBelow(parent));
    for (const { gone, czxidMax } of this.open.get(parent.id) ?? []) {
      if (child.czxid <= czxidMax && !gone.has(child.id)) gone.set(child.id, name);
    }
  }

  private add(parent: Row): OpenList {
    const ids = this.links.childrenOf(parent);
    const nameStart = nameStartBelow(parent);
    const lists = this.open.get(parent.id) ?? [];
    const list: OpenList = {
      length: ids.length,
      users: 0,
      pzxid: parent.pzxid,
      czxidMax: parent.store.czxidMax,
      gone: new Map(),
      nameAt: (at) => list.gone.get(ids[at]!) ?? this.paths.of(ids[at]!, nameStart),
      release: () => {
        if (--list.users !== 0) return;
        lists.splice(lists.indexOf(list), 1);
        if (lists.length === 0) this.open.delete(parent.id);
      },
    };
    lists.push(list);
    this.open.set(parent.id, lists);
    return list;
  }
}
