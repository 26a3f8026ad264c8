/*
 * Bounds how many rows a statement visits, from the loops of its bytecode (sqlite.org/opcode).
 * Unlike a query plan, that includes triggers and the actions of foreign keys.
 */
import { STEP } from './recursion.ts';
import { TICK } from './ticks.ts';

export type Instruction = readonly [
  at: number,
  opcode: string,
  p1: number,
  p2: number,
  p3: number,
  p4: string | null,
];

export interface Sizes {
  /** The rows of the table or index with this root page. */
  rowsOf(rootPage: number, database: number): number;
  /** How often a cascade that returns to its table can repeat itself. */
  readonly cycleRows: number;
}

export interface Bound {
  /** If every condition matches every row. */
  readonly visits: number;
  /** The most visits between two ticks, where a single pass counts as `PASS`. */
  readonly unticked: number;
  /** The most rows in such a pass that no tick has counted. */
  readonly blindRows: number;
}

/** The instructions up to `end` run this many times: in all, and between two ticks. */
interface Region {
  readonly end: number;
  readonly times: number;
  readonly unticked: number;
  /** True for the search for the children of a new parent, which runs only while a key is violated. */
  readonly isAdoption?: boolean;
}

/** The rounds of a recursion, or of a virtual table. */
const ENDLESS = 1e9;
/** Stands for a loop that takes time in proportion to its input, unless another multiplies it. */
const PASS = 1000;
/** `count(*)` reads pages, and not rows. */
const ROWS_PER_PAGE = 50;

const STEPS = new Set(['Next', 'Prev', 'VNext', 'SorterNext']);
const WHOLE_TABLE = new Set(['Clear', 'Count']);
const OPENS = new Set(['OpenRead', 'OpenWrite', 'ReopenIdx']);
/** These never jump, or skip only rows that another branch of an OR has visited. */
const BEFORE_TICK = new Set([
  ...'Column Rowid IdxRowid VColumn Integer Int64 Real String8 Null Variable'.split(' '),
  ...'Copy SCopy IntCopy Affinity RowSetTest Found'.split(' '),
]);

const calls = ([, opcode, , , , operand]: Instruction, name: string): boolean =>
  opcode === 'Function' && operand!.startsWith(`${name}(`);

/** Whether a window function does work for each row that grows with the row's frame. */
function readsWholeFrames(code: readonly Instruction[]): boolean {
  const copies = new Set(code.filter((it) => it[1] === 'OpenDup').map((it) => it[2]));
  return code.some(([at, opcode, cursor, , , operand]) => {
    if (opcode === 'AggValue') return /group_|string_agg/.test(operand!);
    // This is how a frame with EXCLUDE is scanned.
    return opcode === 'SeekGE' && copies.has(cursor) && code[at + 1]![1] === 'Rowid';
  });
}

/** The output of EXPLAIN: the statement's program, followed by those that it calls. */
export class Bytecode {
  readonly #programs: { readonly code: Instruction[]; readonly loops: Instruction[] }[] = [];
  /** False if the statement takes the same time for any amount of data. */
  readonly hasLoops: boolean;

  constructor(instructions: readonly Instruction[]) {
    for (const instruction of instructions) {
      if (instruction[0] === 0) this.#programs.push({ code: [], loops: [] });
      this.#programs.at(-1)!.code.push(instruction);
    }
    for (const { code, loops } of this.#programs) loops.push(...loopEndsOf(code));
    this.hasLoops =
      this.#programs.some(({ loops }) => loops.length > 0) ||
      instructions.some(([, opcode]) => WHOLE_TABLE.has(opcode));
  }

  /** Equal for two texts that do the same in the same order, apart from their ticks. */
  get shape(): string {
    let shape = '';
    let tickRegister: number | undefined;
    for (const instruction of this.#programs[0]!.code) {
      const [, opcode, p1, p2, p3, p4] = instruction;
      // The order of TEMP triggers and RETURNING varies from one compilation to the next.
      if (opcode === 'Program') continue;
      if (calls(instruction, TICK)) tickRegister = p3;
      if (tickRegister === undefined)
        shape += `${opcode} ${OPENS.has(opcode) ? [p2, p3].join() : p4}\n`;
      else if (opcode === 'IfNot' && p1 === tickRegister) tickRegister = undefined;
    }
    return shape;
  }

  /** False if it loops only over lists in its text, as after VALUES or IN. */
  get dependsOnSizes(): boolean {
    const visitsWith = (rows: number): number =>
      this.bound({ rowsOf: () => rows, cycleRows: 0 }).visits;
    return visitsWith(1) !== visitsWith(2);
  }

  bound(sizes: Sizes): Bound {
    const bound = { visits: 0, unticked: 0, blindRows: 0 };
    // The listing does not say which call leads to which program, so the busiest one counts.
    let entry: Region = { end: Infinity, times: 1, unticked: 1 };
    for (const [number, { code, loops }] of this.#programs.entries()) {
      // Only triggers have names, and a guard ticks whenever one fires.
      const unticked = code[0]![5] === null ? entry.unticked : 1;
      const walk = new Walk(code, sizes, { ...entry, unticked }, number > 0);
      walk.run(loops);
      bound.visits += walk.visits;
      bound.unticked = Math.max(bound.unticked, walk.unticked);
      bound.blindRows = Math.max(bound.blindRows, walk.blindRows);
      entry = busier(busier(entry, walk.calls), { ...entry, times: sizes.cycleRows });
    }
    if (!this.#programs.some(({ code }) => readsWholeFrames(code))) return bound;
    return { ...bound, visits: bound.visits ** 2, unticked: bound.visits ** 2 };
  }
}

const busier = (one: Region, other: Region | undefined): Region => ({
  end: one.end,
  times: Math.max(one.times, other?.times ?? 0),
  unticked: Math.max(one.unticked, other?.unticked ?? 0),
});

/** The jumps that repeat a loop, the outer ones first. */
function loopEndsOf(code: readonly Instruction[]): Instruction[] {
  const repeated = new Set<number>();
  // The last instruction returns from the setup to the start.
  return code
    .slice(0, -1)
    .reverse()
    .filter(([at, opcode, , target]) => {
      if (target > at || target === 0) return false;
      if (opcode !== 'Goto') return STEPS.has(opcode);
      if (repeated.has(target)) return false;
      repeated.add(target);
      const first = code[target]![1];
      if (first === 'Rewind') return code[target + 1]?.[1] === 'NullRow';
      return first === 'Yield' || first === 'RowSetRead';
    });
}

/** The rows of a cursor, a coroutine or a row set. */
interface Source {
  rows: number;
  /** How often the statement fills it anew. Undefined for a stored table. */
  readonly fills: number | undefined;
}

/** One pass over a program, in the order of its addresses. */
class Walk {
  visits = 0;
  unticked = 0;
  blindRows = 0;
  /** How often it calls another program. */
  calls: Region | undefined;
  readonly #code: readonly Instruction[];
  readonly #sizes: Sizes;
  readonly #isCalled: boolean;
  readonly #regions: Region[];
  readonly #cursors = new Map<number, Source>();
  readonly #registers = new Map<number, Source>();
  readonly #subroutines = new Map<number, Region>();

  /** @param isCalled true for a trigger or an action, whose text cannot be given ticks */
  constructor(code: readonly Instruction[], sizes: Sizes, entry: Region, isCalled: boolean) {
    this.#code = code;
    this.#sizes = sizes;
    this.#isCalled = isCalled;
    this.#regions = [entry];
  }

  run(loopEnds: readonly Instruction[]): void {
    const starts = new Set(loopEnds.map((jump) => jump[3]));
    for (const instruction of this.#code) {
      const [at] = instruction;
      while (this.#region.end < at) this.#regions.pop();
      const subroutine = this.#subroutines.get(at);
      if (subroutine !== undefined) this.#regions.push(subroutine);
      for (const jump of starts.has(at) ? loopEnds.filter((it) => it[3] === at) : []) {
        this.#regions.push(this.#count(this.#loopOf(jump, starts)));
      }
      this.#followRows(instruction);
      this.#followControl(instruction);
    }
  }

  get #region(): Region {
    return this.#regions.at(-1)!;
  }

  #count(region: Region): Region {
    this.visits += region.times;
    this.unticked = Math.max(this.unticked, region.unticked);
    return region;
  }

  #loopOf([end, opcode, cursor, start]: Instruction, starts: ReadonlySet<number>): Region {
    const outer = this.#region;
    const body = this.#code.slice(start, end + 1);
    const [, first, register] = body[0]!;
    const isRecursion = opcode === 'Goto' && first === 'Rewind';
    const source = opcode === 'Goto' ? this.#registers.get(register) : this.#cursors.get(cursor);
    const rounds = isRecursion || opcode === 'VNext' ? ENDLESS : Math.max(1, source?.rows ?? 1);
    const loop = (unticked: number): Region => ({
      end,
      times: outer.times * rounds,
      unticked: outer.times === 0 ? 0 : unticked,
    });
    const pass = Math.min(rounds, PASS);
    /** All its runs together read each row once. */
    const single = loop(Math.max(outer.unticked, pass));
    const repeated = loop(outer.unticked * pass);
    if (isRecursion) return body.some((it) => calls(it, STEP)) ? repeated : loop(ENDLESS);
    if (opcode === 'Goto') return single;
    if (this.#ticksFirst(start, starts)) return loop(1);
    if (source?.fills !== undefined) return outer.times <= source.fills ? single : repeated;
    // A range loads its second bound between these two instructions.
    const isEquality = /^Idx[GL]/.test(first) && this.#code[start - 1]![1].startsWith('Seek');
    if (outer.isAdoption === true) {
      // It matters if it is repeated, and has no index. A guard ticks for each new parent.
      if (isEquality || outer.times <= 1) return { end, times: 0, unticked: 0 };
      this.blindRows = Math.max(this.blindRows, rounds);
      return single;
    }
    const isAction = this.#isCalled && this.#code[0]![5] === null;
    const isKeyCheck = body.some((it) => it[1] === 'FkCounter') && !body.some(isWrite);
    const isOfKey = isEquality && (isAction || isKeyCheck);
    if (!isOfKey && !(this.#isCalled && (isEquality || opcode === 'VNext'))) {
      return loop(outer.unticked * rounds);
    }
    if (outer.times > 0) this.blindRows = Math.max(this.blindRows, rounds);
    // No two parents have the same child.
    return isOfKey ? single : repeated;
  }

  /** Whether each round ticks before a condition can end it, or another loop begins. */
  #ticksFirst(start: number, starts: ReadonlySet<number>): boolean {
    const targets: number[] = [];
    for (let at = start; at < this.#code.length; at++) {
      const instruction = this.#code[at]!;
      const [, opcode, , target] = instruction;
      if (at !== start && starts.has(at)) return false;
      if (calls(instruction, TICK))
        return targets.every((it) => it <= at || it > this.#endOf(start));
      if (STEPS.has(opcode) || opcode === 'Return' || opcode === 'Goto') return false;
      if (opcode === 'Gosub') {
        const isReached = targets.every((it) => it <= at || it > this.#endOf(start));
        return isReached && target > at && this.#ticksFirst(target, starts);
      }
      if (!BEFORE_TICK.has(opcode)) targets.push(target);
    }
    return false;
  }

  /** A subroutine has no jump back, and so no end that a condition could pass. */
  #endOf(start: number): number {
    const jump = this.#code.find((it) => STEPS.has(it[1]) && it[3] === start && it[0] >= start);
    return jump?.[0] ?? Infinity;
  }

  #followRows([, opcode, p1, p2, p3]: Instruction): unknown {
    if (OPENS.has(opcode)) {
      return this.#cursors.set(p1, { rows: this.#sizes.rowsOf(p2, p3), fills: undefined });
    }
    switch (opcode) {
      case 'OpenEphemeral':
      case 'OpenAutoindex':
      case 'SorterOpen':
        return this.#cursors.set(p1, { rows: 0, fills: this.#region.times });
      case 'OpenDup':
        return this.#cursors.has(p2) && this.#cursors.set(p1, this.#cursors.get(p2)!);
      case 'Insert':
      case 'IdxInsert':
      case 'SorterInsert':
        return this.#addRow(this.#cursors, p1);
      case 'RowSetAdd':
        return this.#addRow(this.#registers, p1);
      case 'Yield':
        return p2 === 0 && this.#addRow(this.#registers, p1);
      case 'Clear':
        return this.#countPages(this.#sizes.rowsOf(p1, p2));
      case 'Count':
        return this.#countPages(this.#cursors.get(p1)?.rows ?? 0);
      default:
        return undefined;
    }
  }

  #countPages(rows: number): Region {
    const { end, times, unticked } = this.#region;
    return this.#count({ end, times: times * rows, unticked: (unticked * rows) / ROWS_PER_PAGE });
  }

  #followControl([at, opcode, p1, p2]: Instruction): void {
    const region = this.#region;
    if (opcode === 'Program') this.calls = busier(region, this.calls);
    else if (opcode === 'Once') this.#regions.push({ ...this.#regions[0]!, end: p2 - 1 });
    else if (opcode === 'FkIfZero')
      this.#regions.push({ ...region, end: p2 - 1, isAdoption: true });
    else if (opcode === 'Gosub' && p2 > at) {
      const end = this.#code.findLastIndex((it) => it[1] === 'Return' && it[2] === p1);
      this.#subroutines.set(p2, busier({ ...region, end }, this.#subroutines.get(p2)));
    }
  }

  #addRow(sources: Map<number, Source>, key: number): void {
    const source = sources.get(key) ?? { rows: 0, fills: this.#regions[0]!.times };
    sources.set(key, source);
    if (source.fills !== undefined) source.rows += this.#region.times / Math.max(1, source.fills);
  }
}

const isWrite = ([, opcode]: Instruction): boolean => opcode === 'Insert' || opcode === 'Delete';
