import type { Acl } from '../link/messages.ts';

const RIGHTS = ['read', 'write', 'create', 'delete', 'admin'];

function rightsOf(perms: number): string {
  const rights = RIGHTS.filter((_, bit) => (perms & (1 << bit)) !== 0);
  if (rights.length === RIGHTS.length) return 'all permissions';
  return rights.length === 0 ? 'no permissions' : rights.join(', ');
}

export function AclList({ acls }: { readonly acls: readonly Acl[] | null }) {
  if (acls === null) return <p class="muted">You do not have permission to read this ACL.</p>;
  return (
    <div>
      <h3>Permissions (ACL)</h3>
      <ul class="plain-list">
        {acls.map(({ scheme, id, perms }) => (
          <li key={`${scheme}:${id}:${perms}`}>
            <span class="mono">
              {scheme}:{id}
            </span>{' '}
            <span class="muted">{rightsOf(perms)}</span>
          </li>
        ))}
      </ul>
    </div>
  );
}
