import { PAUSED, plainEntryName, rankOfEntry, timeOf } from './layout.ts';
import { Delays } from './delays.ts';
import { KeyLines } from './key-lines.ts';
import { OrderedNames } from './ordered-names.ts';

/** `''` stands for the queue's own children. */
export const INDEXED_FOLDERS = [
  '',
  'taken',
  'runs',
  'workers',
  'slots',
  'entries',
  'delayed',
  'suspects',
  'failed',
  'done',
] as const;

/** The names of a queue's znodes, arranged so that no step of a consumer depends on their number. */
export class QueueIndex {
  /** The entries that may be claimed, those that wait for their key, and those with a marker or a run. */
  readonly waiting = new OrderedNames(rankOfEntry, plainEntryName);
  readonly heldBack = new Set<string>();
  readonly started = new Set<string>();
  readonly taken = new Set<string>();
  readonly runs = new Set<string>();
  /** The runs without a marker, whose sessions have ended. */
  readonly crashed = new Set<string>();
  readonly workers = new Set<string>();
  readonly slots = new Set<string>();
  readonly delayed = new Delays();
  readonly suspects = new OrderedNames(timeOf);
  readonly failed = new OrderedNames(timeOf);
  readonly done = new OrderedNames(timeOf);
  readonly keys = new KeyLines({
    started: this.started,
    holdBack: (name, isHeldBack) => {
      const [from, to] = isHeldBack ? [this.waiting, this.heldBack] : [this.heldBack, this.waiting];
      if (this.heldBack.has(name) !== isHeldBack && from.delete(name)) to.add(name);
    },
  });
  isPaused = false;

  /** Repeating a change has no effect. */
  update(folder: string, name: string, change: 'add' | 'delete'): void {
    if (folder === 'entries' || folder === 'delayed' || folder === 'suspects') {
      this.keys.update(folder, name, change);
    }
    switch (folder) {
      case 'entries':
        if (this.heldBack.has(name)) return void this.heldBack[change](name);
        return void (this.#isMarked(name) ? this.started : this.waiting)[change](name);
      case 'taken':
      case 'runs':
        return this.#updateMark(this[folder], name, change);
      case 'workers':
      case 'slots':
      case 'delayed':
      case 'suspects':
      case 'failed':
      case 'done':
        return void this[folder][change](name);
      default:
        if (folder === '' && name === PAUSED) this.isPaused = change === 'add';
    }
  }

  #isMarked(name: string): boolean {
    return this.taken.has(name) || this.runs.has(name);
  }

  #updateMark(marks: Set<string>, name: string, change: 'add' | 'delete'): void {
    const wasMarked = this.#isMarked(name);
    marks[change](name);
    if (this.runs.has(name) && !this.taken.has(name)) this.crashed.add(name);
    else this.crashed.delete(name);
    if (wasMarked === this.#isMarked(name)) return;
    const [from, to] = wasMarked ? [this.started, this.waiting] : [this.waiting, this.started];
    if (from.delete(name) || this.heldBack.delete(name)) to.add(name);
    this.keys.onStartedChanged(name);
  }
}
