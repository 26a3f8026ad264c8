import type { Parts } from './link/parts.ts';

/** Selects the node that the page gets its data from. */
export function ViewFrom({ link, state }: Pick<Parts, 'link' | 'state'>) {
  const node = state.live?.view.node;
  const nodes = [...link.addresses.keys()].sort((a, b) => a - b);
  if (node === undefined || !nodes.includes(node)) return null;
  return (
    <label class="view-from" data-phase={state.phase}>
      <span>View from</span>
      <select
        value={String(node)}
        onChange={({ currentTarget }) => link.choose(Number(currentTarget.value))}
      >
        {nodes.map((each) => (
          <option key={each} value={String(each)}>
            node {each}
          </option>
        ))}
      </select>
    </label>
  );
}
