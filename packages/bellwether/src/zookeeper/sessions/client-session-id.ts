import type { Coordinator } from '@bellwether/coordination';

/**
 * The session's id as its client knows it, and as people are told it: one that ZooKeeper made has
 * 64 bits.
 */
export function clientSessionId(
  { sessions }: Pick<Coordinator, 'sessions'>,
  id: number,
): number | bigint {
  return sessions.get(id)?.clientId ?? id;
}
