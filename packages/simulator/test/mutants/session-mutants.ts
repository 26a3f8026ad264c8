import { type Mutant, type Patch, patch } from './mutant.ts';

/** A bug that ZooKeeper clients must notice. */
function bug(name: string, what: string, seedsMax: number, ...patches: Patch[]): Mutant {
  return { name, what, patches, seedsMax, application: 'zookeeper' };
}

/** Bugs of sessions, znodes and watches, as clients of ZooKeeper's protocol see them. */
export const SESSION_MUTANTS: readonly Mutant[] = [
  bug(
    'ephemeral-survives',
    'one of the ephemerals of a session stays when the session ends',
    20,
    patch(
      'coordination/src/operations/sessions.ts',
      'for (const znode of owned) removeZnode(',
      'for (const znode of owned.slice(1)) removeZnode(',
    ),
  ),
  bug(
    'watch-not-fired',
    'no watch fires when the data of a znode changes',
    20,
    patch(
      'coordination/src/operations/set-data.ts',
      'context.events.push(WatchEventType.nodeDataChanged, znode.path, znode.acl);',
      'if (next < 0) context.events.push(WatchEventType.nodeDataChanged, znode.path, znode.acl);',
    ),
  ),
  bug(
    'watch-after-data',
    'watch events are sent with the next change, when clients have read what they announce',
    20,
    patch(
      'coordination/src/coordinator.ts',
      `    try {
      const outcome = this.applyCommand(payload, wanted);
      if (this.events.deletedEphemerals.length > 0) this.reportDeletedEphemerals(timeMs);
      this.events.fire(this.context.zxid);
      return outcome;`,
      `    try {
      this.reportDeletedEphemerals(timeMs);
      this.events.fire(this.context.zxid);
      return this.applyCommand(payload, wanted);`,
    ),
  ),
  bug(
    'sync-at-once',
    'sync does not wait for this node to apply the read index',
    200,
    patch(
      'bellwether/src/zookeeper/requests/reply-order.ts',
      'return readIndex > 0 && readIndex <= this.#coordinator.lastAppliedIndex;',
      'return readIndex > 0;',
    ),
  ),
  {
    name: 'read-round-not-applied',
    what: 'linearizable reads do not wait for this node to apply the read index',
    application: 'linearizable',
    seedsMax: 200,
    patches: [
      patch(
        'bellwether/src/zookeeper/requests/read-rounds.ts',
        'this.#index > appliedIndex',
        'appliedIndex < 0',
      ),
    ],
  },
  {
    name: 'read-of-an-earlier-round',
    what: 'a linearizable read uses an index that was requested before it arrived',
    application: 'linearizable',
    seedsMax: 200,
    patches: [
      patch(
        'bellwether/src/zookeeper/requests/reply-order.ts',
        'request.readRound <= this.#rounds.ended;',
        'request.readRound <= this.#rounds.ended + 1;',
      ),
    ],
  },
  bug(
    'multi-half-done',
    'a multi that fails leaves behind what came before the failure',
    20,
    patch(
      'coordination/src/operations/multi.ts',
      'context.tree.rollback();',
      'context.tree.commit();',
    ),
  ),
  bug(
    'sequence-used-again',
    'sequence numbers count the children that are there, not those that ever were',
    20,
    patch(
      'coordination/src/operations/create.ts',
      'String(parent.childrenCreated).padStart',
      'String(parent.numChildren).padStart',
    ),
  ),
  bug(
    'moved-session-writes',
    'a request is executed after its client has moved to another node',
    100,
    patch(
      'coordination/src/operations/request.ts',
      'if (session.owner !== owner) return failed(ErrorCode.sessionMoved);',
      'if (session.owner !== owner && owner < 0) return failed(ErrorCode.sessionMoved);',
    ),
  ),
  bug(
    'stale-expiry',
    'an expiry by an earlier leader ends a session that the next leader has heard from',
    200,
    patch(
      'bellwether/src/zookeeper/sessions/expiry-command.ts',
      'return expiry.term === term ? payload.subarray(0, CLOSE_SESSION_BYTES) : undefined;',
      'return expiry.term <= term ? payload.subarray(0, CLOSE_SESSION_BYTES) : undefined;',
    ),
  ),
  bug(
    'expired-by-follower',
    'followers judge sessions by their own clocks, though clients are heard by others',
    40,
    patch(
      'bellwether/src/zookeeper/sessions/session-tracker.ts',
      "const isLeading = leadership.role === 'leader' && leadership.isServing;",
      'const isLeading = leadership.isServing;',
    ),
  ),
  bug(
    'expired-too-early',
    'an active session is given four fifths of its timeout',
    100,
    patch(
      'coordination/src/session-tracker.ts',
      'tracked.deadlineMs = this.after(sinceAdvanceMs) + tracked.timeoutMs;',
      'tracked.deadlineMs = this.after(sinceAdvanceMs) + tracked.timeoutMs * 0.8;',
    ),
  ),
  bug(
    'heard-at-last-tick',
    'a leader dates session activity to when it last read its clock',
    400,
    patch(
      'bellwether/src/zookeeper/sessions/session-tracker.ts',
      'this.#tracker.touch(sessionId, sinceTickMs);',
      'this.#tracker.touch(sessionId, sinceTickMs * 0);',
    ),
  ),
  bug(
    'touches-not-told',
    'every second session report from a follower is lost',
    100,
    patch(
      'bellwether/src/zookeeper/sessions/session-tracker.ts',
      'this.#consensus.sendToLeader(new Uint8Array(bytes));',
      'if ((this.#dropped = !this.#dropped)) this.#consensus.sendToLeader(new Uint8Array(bytes));',
    ),
    patch(
      'bellwether/src/zookeeper/sessions/session-tracker.ts',
      '  #hasLeader = false;',
      '  #hasLeader = false;\n  #dropped = false;',
    ),
  ),
  bug(
    'snapshot-not-exact',
    'a snapshot holds znodes as they are when their turn comes, not as they were at its index',
    60,
    patch(
      'coordination/src/snapshot-writer.ts',
      'if (znode.snapshotNumber !== this.number) this.write(znode);',
      'if (znode.snapshotNumber > this.number) this.write(znode);',
    ),
  ),
];
