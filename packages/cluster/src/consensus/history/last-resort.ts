/** The remedy for a group that cannot repair itself. A named group's leaves the others running. */
export function lastResort({ isNamedGroup }: { readonly isNamedGroup?: boolean }): string {
  return isNamedGroup === true
    ? 'recreate only this group, from a surviving copy or a backup ' +
        '(docs/operating/recovery.md#group-without-a-majority)'
    : 'stop all nodes and run `bellwether recover` on the remaining data directories, ' +
        'or restore a backup (docs/operating/recovery.md)';
}
