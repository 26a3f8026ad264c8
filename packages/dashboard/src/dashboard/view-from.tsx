import type { Parts } from './link/parts.ts';

/** Selects the node that the page gets its data from. */
export function ViewFrom({ link, state }: Pick<Parts, 'link' | 'state'>) {
  const node = state.live?.view.node;
  const hasGroup = (each: number): boolean =>
    state.group === '' ||
    each === node ||
    state.cluster?.nodes.some((one) => one.node === each) === true;
  const nodes = [...link.addresses.keys()].filter(hasGroup).sort((a, b) => a - b);
  if (node === undefined || !nodes.includes(node)) return null;
  return (
    <label class="selector" data-phase={state.phase}>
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
