import type { NodeId } from '@bellwether/raft';
import type { LocalNode } from '../driver/local-node.ts';
import { LIMITS } from '../../shared/limits.ts';
import { isRecord } from '../../shared/membership/json.ts';
import { fieldOfContext, withFields } from '../../shared/membership/members-codec.ts';
import { participants } from '../../shared/membership/members.ts';
import type { DiskFiles, PeerMarks } from '../../shared/history/disk-files.ts';
import {
  diskIdentityIn,
  type DiskIdentity,
  type DiskMark,
  type KnownDisk,
} from '../../shared/history/disk-marks.ts';
import { sendHistory, type DiskNotice } from './history-message.ts';

/** What this node knows about the disks of its peers: from themselves, and from the membership. */
export class PeerDisks {
  /** See `Consensus.deferDiskRecords`. */
  defersRecords = false;
  readonly #node: LocalNode;
  readonly #files: DiskFiles;
  readonly #marks: Map<NodeId, DiskMark>;
  /** Marks mean nothing in another history. */
  #history: string | undefined;
  /** The nodes whose disk has taken the place of another. */
  readonly #replacements = new Map<NodeId, DiskIdentity>();
  /** The peers that wait for the next write. */
  #unanswered = new Map<NodeId, string>();
  #next: PeerMarks | undefined;
  #isWriting = false;
  #hasProgress = false;
  #checksToSave = 0;
  #aging: { readonly marks: PeerMarks; readonly sinceMs: number } | undefined;

  constructor(node: LocalNode, files: DiskFiles) {
    const { history, marks } = files.readPeers();
    this.#node = node;
    this.#files = files;
    this.#history = history;
    this.#marks = new Map(marks);
  }

  /** @param history the id of this node's history, if it has one */
  knownOf(peer: NodeId, history: string | undefined): KnownDisk | undefined {
    const mark = history === this.#history ? this.#marks.get(peer) : undefined;
    const recorded = diskIdentityIn(this.#recorded[peer]);
    return (recorded?.generation ?? -1) > (mark?.generation ?? -1) ? recorded : mark;
  }

  remember(peer: NodeId, { history, mark, isReplacement }: DiskNotice): void {
    if (history !== this.#history) this.#marks.clear();
    this.#history = history;
    if (isReplacement) this.onReplacement(peer, mark);
    this.#marks.set(peer, mark);
    this.#hasProgress = true;
  }

  /** Anything but progress is written at once, and confirmed. */
  onNotice(peer: NodeId, notice: DiskNotice): void {
    this.remember(peer, notice);
    if (notice.isProgress) return;
    this.#unanswered.set(peer, notice.mark.id);
    this.save();
  }

  onReplacement(node: NodeId, { id, generation }: DiskIdentity): void {
    this.#replacements.set(node, { id, generation });
  }

  /** Not at once, because the flush would delay that of a vote. */
  saveSoon(): void {
    this.#checksToSave ||= LIMITS.diskSaveChecks;
  }

  /** Repeats a failed write that a peer waits for. */
  retry(): void {
    if (this.#unanswered.size > 0 && !this.#isWriting) this.save();
  }

  /** Starts to write what has not been written. */
  save(): void {
    if (!this.#hasProgress && this.#aging === undefined) return;
    this.#aging = undefined;
    this.#write(this.#take());
  }

  /**
   * Mere progress is written late. Otherwise, of the nodes' volume snapshots, the last would prove
   * that all others had gone back in time.
   */
  check(nowMs: number): void {
    if (this.#checksToSave > 0 && (this.#checksToSave -= 1) === 0) this.save();
    if (this.#aging !== undefined && nowMs - this.#aging.sinceMs >= LIMITS.diskProgressAgeMs) {
      this.#write(this.#aging.marks);
      this.#aging = undefined;
    }
    if (this.#hasProgress) this.#aging ??= { marks: this.#take(), sinceMs: nowMs };
    if (this.#replacements.size > 0 && !this.defersRecords) this.#record();
  }

  /** The log passes a replacement on to nodes that were down, or that join later. */
  #record(): void {
    const { core } = this.#node;
    const { voters, learners, context } = core.membership;
    if (context === undefined || core.membershipIndex > core.commitIndex) return;
    const members = participants(core.membership);
    const recorded = this.#recorded;
    for (const [node, { generation }] of this.#replacements) {
      const isNew = generation > (diskIdentityIn(recorded[node])?.generation ?? 0);
      if (!isNew || !members.has(node)) this.#replacements.delete(node);
    }
    if (core.role !== 'leader' || this.#replacements.size === 0) return;
    const disks = Object.fromEntries(
      [...members].map((node) => [node, this.#replacements.get(node) ?? recorded[node]]),
    );
    core.changeMembership({ voters, learners, context: withFields(context, { disks }) });
  }

  get #recorded(): Record<string, unknown> {
    const disks = fieldOfContext(this.#node.core.membership.context, 'disks');
    return isRecord(disks) ? disks : {};
  }

  /** Voters come first. Former members are dropped only for room, since they may return. */
  #take(): PeerMarks {
    const members = [...participants(this.#node.core.membership)];
    const others = [...this.#marks.keys()].filter((node) => !members.includes(node)).reverse();
    for (const node of others.splice(LIMITS.formerDisksMax)) this.#marks.delete(node);
    this.#hasProgress = false;
    const marks = [...members, ...others].flatMap((node) => {
      const mark = this.#marks.get(node);
      return mark === undefined ? [] : [[node, mark] as const];
    });
    return { history: this.#history, marks };
  }

  #write(marks: PeerMarks): void {
    if (this.#isWriting) return void (this.#next = marks);
    const waiting = this.#unanswered;
    this.#unanswered = new Map();
    this.#next = undefined;
    this.#isWriting = true;
    this.#files.writePeers(marks, (isDurable) => {
      this.#isWriting = false;
      if (isDurable) {
        for (const [peer, id] of waiting) sendHistory(this.#node, peer, { kind: 'diskStored', id });
      } else {
        this.#unanswered = new Map([...waiting, ...this.#unanswered]);
        this.#hasProgress = true;
      }
      if (this.#next !== undefined) this.#write(this.#next);
    });
  }
}
