/** A singleton or a cron job, as the replicas see it. All strings are replica ids. */
export interface RoleView {
  readonly name: string;
  /** The replicas that offer to run it, in an order that all replicas share. Not empty. */
  readonly candidates: readonly string[];
  /** The holder of its lock, then the waiters. */
  readonly contenders: readonly string[];
  /** False if a move would interrupt its work. */
  readonly isMovable: boolean;
}

/**
 * Decides which replica should run each role. Every replica computes the same plan from the same
 * view. A role stays with its holder, unless it is movable and another candidate has at least two
 * roles fewer.
 *
 * The plan is advice: while views differ, the locks still allow only one holder.
 *
 * @param roles in an order that all replicas share
 */
export function planRoles(roles: readonly RoleView[]): ReadonlyMap<string, string> {
  const plan = new Plan();
  for (const role of roles) {
    const holder = role.contenders.find((id) => role.candidates.includes(id));
    if (holder !== undefined) plan.assign(role, holder);
  }
  for (const role of roles) {
    if (!plan.owners.has(role.name)) plan.assign(role, plan.leastLoaded(role.candidates));
  }
  // Moves that have begun come first, so that the plan does not change while it is carried out.
  for (const role of roles) {
    const waiter = role.contenders[1];
    if (waiter !== undefined && role.candidates.includes(waiter)) plan.moveIfBetter(role, waiter);
  }
  // This ends, because every move lowers the sum of the squared loads.
  while (plan.moveOne());
  return plan.owners;
}

class Plan {
  readonly owners = new Map<string, string>();
  readonly #rolesOf = new Map<string, Set<RoleView>>();

  assign(role: RoleView, id: string): void {
    const owner = this.owners.get(role.name);
    if (owner !== undefined) this.#rolesOf.get(owner)?.delete(role);
    this.owners.set(role.name, id);
    this.#rolesOf.set(id, (this.#rolesOf.get(id) ?? new Set<RoleView>()).add(role));
  }

  leastLoaded(ids: readonly string[]): string {
    return ids.reduce((best, id) => (this.#loadOf(id) < this.#loadOf(best) ? id : best));
  }

  moveIfBetter(role: RoleView, id: string): boolean {
    if (!role.isMovable && role.contenders[0] === this.owners.get(role.name)) return false;
    const isBetter = this.#loadOf(this.owners.get(role.name)!) - this.#loadOf(id) >= 2;
    if (isBetter) this.assign(role, id);
    return isBetter;
  }

  /** Moves a role away from the busiest replica that has one to give. */
  moveOne(): boolean {
    const busiestFirst = [...this.#rolesOf.values()].sort((a, b) => b.size - a.size);
    for (const roles of busiestFirst) {
      for (const role of roles) {
        if (this.moveIfBetter(role, this.leastLoaded(role.candidates))) return true;
      }
    }
    return false;
  }

  #loadOf(id: string): number {
    return this.#rolesOf.get(id)?.size ?? 0;
  }
}
