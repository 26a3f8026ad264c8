import { useEffect, useRef } from 'preact/hooks';
import { count, size } from '../format.ts';
import { useStore } from '../link/store.ts';
import { hrefOf } from '../route.ts';
import { ancestorsOf, parentOf } from './paths.ts';
import type { TreeModel, TreeRow } from './tree-model.ts';

interface TreeProps {
  readonly model: TreeModel;
  readonly selected: string;
}

/** A tree view with the usual keyboard navigation: right expands and left collapses. */
export function Tree({ model, selected }: TreeProps) {
  useStore(model.branches);
  const element = useRef<HTMLDivElement>(null);
  useEffect(() => {
    for (const path of [...ancestorsOf(selected), ...(selected === '/' ? ['/'] : [])]) {
      void model.open(path);
    }
  }, [model, selected]);
  const { rows } = model;
  const isShown = rows.some(({ kind, path }) => kind === 'znode' && path === selected);
  const onKeyDown = (event: KeyboardEvent): void => {
    const items = [...element.current!.querySelectorAll<HTMLElement>('[role=treeitem]')];
    const at = items.indexOf(document.activeElement as HTMLElement);
    const row = rows[at];
    if (row === undefined) return;
    const to = stepOf(event.key, at, rows, model);
    if (to === undefined) return;
    event.preventDefault();
    items[Math.max(0, Math.min(items.length - 1, to))]?.focus();
  };
  return (
    <div ref={element} class="tree" role="tree" aria-label="Znodes" onKeyDown={onKeyDown}>
      {rows.map((row, at) =>
        row.kind === 'more' ? (
          <MoreItem key={`${row.path} more`} row={row} model={model} />
        ) : (
          <ZnodeItem
            key={row.path}
            row={row}
            model={model}
            isSelected={row.path === selected}
            isEntry={isShown ? row.path === selected : at === 0}
          />
        ),
      )}
    </div>
  );
}

/** Returns the row that a key moves the focus to, or undefined for an unhandled key. */
function stepOf(
  key: string,
  at: number,
  rows: readonly TreeRow[],
  model: TreeModel,
): number | undefined {
  const row = rows[at]!;
  switch (key) {
    case 'ArrowDown':
      return at + 1;
    case 'ArrowUp':
      return at - 1;
    case 'Home':
      return 0;
    case 'End':
      return rows.length - 1;
    case 'ArrowRight':
      if (row.kind === 'more' || row.isOpen) return at + 1;
      if (row.child.children > 0) void model.open(row.path);
      return at;
    case 'ArrowLeft': {
      if (row.kind === 'znode' && row.isOpen) {
        model.close(row.path);
        return at;
      }
      const parent = row.kind === 'more' ? row.path : parentOf(row.path);
      return rows.findIndex(({ kind, path }) => kind === 'znode' && path === parent);
    }
    default:
      return undefined;
  }
}

interface ZnodeItemProps {
  readonly row: TreeRow & { readonly kind: 'znode' };
  readonly model: TreeModel;
  readonly isSelected: boolean;
  /** True for the row that the Tab key focuses. */
  readonly isEntry: boolean;
}

function ZnodeItem({ row, model, isSelected, isEntry }: ZnodeItemProps) {
  const { path, child, level, isOpen } = row;
  const hasChildren = child.children > 0;
  const toggle = (event: MouseEvent): void => {
    event.preventDefault();
    event.stopPropagation();
    if (isOpen) model.close(path);
    else void model.open(path);
  };
  return (
    <a
      class="tree-row"
      role="treeitem"
      href={hrefOf('znodes', path)}
      aria-level={level}
      aria-expanded={hasChildren ? isOpen : undefined}
      aria-selected={isSelected}
      tabIndex={isEntry ? 0 : -1}
      style={{ '--level': level - 1 }}
    >
      <span class="tree-twist" aria-hidden="true" onClick={hasChildren ? toggle : undefined}>
        {hasChildren ? (isOpen ? '▾' : '▸') : ''}
      </span>
      <Name name={child.name} />
      {child.ephemeral && <span class="muted">ephemeral</span>}
      {path !== '/' && (
        <span class="tree-size">
          {hasChildren ? count(child.children) : size(child.dataLength)}
        </span>
      )}
    </a>
  );
}

/** The end of a name stays visible, because it has the sequence number that tells siblings apart. */
function Name({ name }: { readonly name: string }) {
  const [, start = name, end = ''] = /^(.{8,}?)([a-z_]{0,9}-?\d{10})$/is.exec(name) ?? [];
  return (
    <span class="tree-name" title={name}>
      <span>{start}</span>
      <span>{end}</span>
    </span>
  );
}

interface MoreItemProps {
  readonly row: TreeRow & { readonly kind: 'more' };
  readonly model: TreeModel;
}

function MoreItem({ row: { path, level, more, error }, model }: MoreItemProps) {
  return (
    <button
      class="tree-row tree-more"
      type="button"
      role="treeitem"
      aria-level={level}
      tabIndex={-1}
      style={{ '--level': level - 1 }}
      onClick={() => void model.more(path)}
    >
      {error === undefined ? `Show more (${count(more)} remaining)` : `${error}. Try again`}
    </button>
  );
}
