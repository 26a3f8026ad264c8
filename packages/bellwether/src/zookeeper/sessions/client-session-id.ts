import type { Coordinator } from '@bellwether/coordination';

/** The session id as its client and operators know it. One that ZooKeeper created has 64 bits. */
export function clientSessionId(
  { sessions }: Pick<Coordinator, 'sessions'>,
  id: number,
): number | bigint {
  return sessions.get(id)?.clientId ?? id;
}
