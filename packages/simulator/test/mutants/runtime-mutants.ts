import { type Mutant, patch } from './mutant.ts';

/** Bugs of the runtime: forwarding, delivery, time, reads of the origin. */
export const RUNTIME_MUTANTS: readonly Mutant[] = [
  {
    name: 'delivered-before-restore',
    what: 'a node that is still starting delivers entries before it has restored its snapshot',
    patches: [
      patch(
        'cluster/src/consensus/driver/driver.ts',
        'if (this.#isWorkScheduled || this.isStopped || !this.#isStarted) return;',
        'if (this.#isWorkScheduled || this.isStopped) return;',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'resent-too-early',
    what: 'a new leader admits early resends without checking its log for duplicates',
    patches: [
      patch(
        'cluster/src/consensus/driver/admission-queue.ts',
        'if (seenIndex >= noopIndex || batch.length <= BATCH_ITEM_HEADER_BYTES) return true;',
        'if (seenIndex >= 0 || batch.length <= noopIndex * 0) return true;',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'admission-forgets',
    what: 'the leader forgets which commands it has admitted',
    patches: [
      patch(
        'cluster/src/consensus/forwarding/command-admission.ts',
        'if (sequence <= origin.sequence) return false;',
        '',
      ),
    ],
    seedsMax: 40,
  },
  {
    name: 'not-resent',
    what: 'commands lost with a leader are not resent to the next one',
    patches: [
      patch(
        'cluster/src/consensus/forwarding/pending-commands.ts',
        `    for (const batch of this.#batches) {
      if (this.isOpen)`,
        `    for (const batch of this.#batches) {
      if (batch.isSent) continue;
      if (this.isOpen)`,
      ),
    ],
    seedsMax: 20,
  },
  {
    name: 'resent-after-snapshot',
    what: 'commands that a snapshot may contain are sent again',
    patches: [
      patch(
        'cluster/src/consensus/forwarding/pending-commands.ts',
        `for (let batch = this.#batches[0]; batch?.isSent === true; batch = this.#batches[0]) {`,
        `for (let batch = this.#batches[0]; batch?.isSent === true && last.term < 0; batch = this.#batches[0]) {`,
      ),
    ],
    seedsMax: 400,
  },
  {
    name: 'time-goes-back',
    what: 'the leader stamps its wall clock, also when that is behind what is in the log',
    patches: [
      patch(
        'cluster/src/consensus/driver/admission-queue.ts',
        'this.#timeMs = Math.max(this.#timeMs, this.#nowMs(this.#timeMs));',
        'this.#timeMs = this.#nowMs(this.#timeMs);',
      ),
      patch(
        'cluster/src/consensus/driver/driver.ts',
        '=> this.health.logTimeMs(ms));',
        '=> this.#clock.wallMs() - 0 * ms);',
      ),
    ],
    seedsMax: 20,
  },
  {
    name: 'stamped-before-time-is-known',
    what: 'a new leader stamps commands before it has seen the times of the terms before',
    patches: [
      patch(
        'cluster/src/consensus/driver/admission-queue.ts',
        'if (this.#waiting.length === 0 && this.#isOpen) {',
        'if (this.#waiting.length === 0) {',
      ),
      patch(
        'cluster/src/consensus/driver/admission-queue.ts',
        'if (this.#waiting.length === 0 || !this.#isOpen) return;',
        'if (this.#waiting.length === 0 && !this.#isOpen) return;',
      ),
    ],
    // A node must be elected while it restores a snapshot, with a clock that is behind the log.
    faults: ['rollingRestart', 'snapshot', 'powerAll', 'transfer', 'wallClock'],
    seedsMax: 400,
  },
  {
    name: 'delivered-while-restoring',
    what: 'entries are applied to a state that is being replaced',
    patches: [
      patch(
        'cluster/src/consensus/driver/delivery.ts',
        'return !this.#isPaused && this.#bytes < LIMITS.deliveredBytesMax;',
        'return (!this.#isPaused || this.#bytes >= 0) && this.#bytes < LIMITS.deliveredBytesMax;',
      ),
    ],
    seedsMax: 100,
  },
  {
    name: 'snapshot-of-newest-membership',
    what: 'a snapshot carries the newest membership of the log, not that of its index',
    patches: [
      patch(
        'cluster/src/consensus/driver/snapshot-taker.ts',
        'membership: this.#core.membershipAt(index),',
        'membership: this.#core.membership,',
      ),
    ],
    seedsMax: 200,
    faults: ['membership', 'snapshot'],
  },
  {
    name: 'admission-of-another-term',
    what: 'a leader admits commands that were sent for another term',
    patches: [
      patch(
        'cluster/src/consensus/forwarding/command-admission.ts',
        'return term === this.#term;',
        'return term <= this.#term;',
      ),
      patch(
        'cluster/src/consensus/driver/admission-queue.ts',
        'if (term > forwarded.term) return true;',
        '',
      ),
    ],
    seedsMax: 100,
    // The leader finds most late copies in its log; it takes bad links to get one past that.
    faults: ['thereAndBack', 'transfer', 'slowLinks', 'lossyLinks', 'oneWay'],
  },
  {
    name: 'vote-of-a-past-term',
    what: 'commands go to the candidate that this node voted for, despite a later leader',
    patches: [
      patch(
        'cluster/src/consensus/forwarding/pending-commands.ts',
        'if (term === this.#term && this.#leaderId === NO_NODE) this',
        'if (term <= this.#term) this',
      ),
    ],
    application: 'zookeeper',
    seedsMax: 400,
  },
  {
    name: 'read-number-used-again',
    what: 'the response to a read from before a restart is matched to a new read',
    patches: [
      patch(
        'cluster/src/consensus/driver/pending-reads.ts',
        'this.#number = incarnation * REQUESTS_PER_INCARNATION;',
        'this.#number = incarnation * REQUESTS_PER_INCARNATION * 0;',
      ),
    ],
    seedsMax: 200,
    faults: ['askedTwice'],
  },
];
