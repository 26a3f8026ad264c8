import { ClusterError } from '@bellwether/cluster';
import { roleRecordPath } from './job-figures.ts';
import type { JobContext } from '../context.ts';
import { HAND_OVER_MS_MAX, ROLE_NAME_LENGTH_MAX, ROLES_MAX } from '../limits.ts';
import { checkName } from '../object-path.ts';
import { settlesWithin } from '../within.ts';
import { Placement, type RoleKind } from './placement.ts';
import { Role, type RoleOptions } from './role.ts';

/** The singletons, or the cron jobs, that this replica has declared. */
export class Roles {
  readonly context: JobContext;
  readonly #kind: RoleKind;
  /** A role stays here until its work has returned, so that a name never runs twice at once. */
  readonly #roles = new Map<string, Role>();
  /** Created with the first role, so that an application without any pays nothing. */
  #placement: Placement | undefined;
  #isClosed = false;
  #replaceable = new Set<Role>();

  constructor(context: JobContext, kind: RoleKind) {
    this.context = context;
    this.#kind = kind;
  }

  /** Starts to compete for a role. */
  add(options: Omit<RoleOptions, 'kind' | 'replaced'>): Role {
    const { name } = options;
    this.#checkNew(name);
    const replaced = this.#roles.get(name);
    void replaced?.stop();
    this.#placement ??= new Placement(this.context, this.#kind);
    const role = new Role(this.context, this.#placement, {
      ...options,
      kind: this.#kind,
      replaced,
    });
    this.#roles.set(name, role);
    void role.ended.then(() => this.#forget(role, name));
    return role;
  }

  /** Each present role gives way to the next one of its name. */
  allowReplacements(): void {
    this.#replaceable = new Set(this.#roles.values());
  }

  /** Stops a role, and frees its name unless its work is still running. */
  async stop(role: Role): Promise<void> {
    const stopped = role.stop();
    // Work that awaits its own stop would never return. A close limits that wait.
    if (role.isCaller && !this.#isClosed) return;
    await stopped;
    await settlesWithin(role.ended, 0);
  }

  /** Stops all roles. Resolves when other replicas can take them. */
  async close(): Promise<void> {
    this.#isClosed = true;
    for (const role of this.#roles.values()) role.onClosing();
    await Promise.all([...this.#roles.values()].map((role) => this.stop(role)));
    if (this.#placement === undefined) return;
    // Leaving the cluster may move its leader, which would delay the successors' writes.
    await settlesWithin(this.#placement.untilHandedOver(), HAND_OVER_MS_MAX);
    this.#placement.close();
  }

  #forget(role: Role, name: string): void {
    const remove = (path: string): void =>
      void this.context.client.delete(path).catch(() => undefined);
    this.#replaceable.delete(role);
    if (this.#roles.get(name) !== role) return;
    this.#roles.delete(name);
    // A cron job's znode holds its state. This fails, as it should, if there is another contender.
    if (this.#kind === 'singleton') remove(role.path);
    this.#placement!.ifLastCandidate(name, () => remove(roleRecordPath(role.path)));
  }

  #checkNew(name: string): void {
    const kind = this.#kind;
    checkName(name, `${kind} name`);
    if (this.#isClosed) throw new ClusterError('STOPPED', `${kind} "${name}": the app is closed`);
    const problem = this.#problemWith(name);
    if (problem !== undefined) throw new ClusterError('BAD_OPTIONS', problem);
  }

  #problemWith(name: string): string | undefined {
    const kind = this.#kind;
    if (name.length > ROLE_NAME_LENGTH_MAX) {
      return `a ${kind} name has ${name.length} characters, but the limit is ${ROLE_NAME_LENGTH_MAX}`;
    }
    const earlier = this.#roles.get(name);
    if (earlier !== undefined && !this.#replaceable.has(earlier)) {
      return (
        `${kind} "${name}" is already declared on this replica: choose another name, ` +
        'or stop it and wait until its function has returned'
      );
    }
    if (this.#roles.size < ROLES_MAX) return undefined;
    return `${kind} "${name}": a replica can declare at most ${ROLES_MAX} ${kind}s`;
  }
}
