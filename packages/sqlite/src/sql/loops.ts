/*
 * Estimates how many rows a statement visits, from the loops of its bytecode (sqlite.org/opcode).
 * Unlike a query plan, that includes triggers and the actions of foreign keys.
 */

export type Instruction = readonly [at: number, opcode: string, p1: number, p2: number, p3: number];

export interface Assumptions {
  /** The rows of the table or index with this root page. */
  rowsOf(rootPage: number, database: number): number;
  /** The most rows that a search for equal keys finds. */
  readonly equalRows: number;
  readonly virtualRows: number;
  /** For a recursion whose steps are counted. Nothing bounds any other. */
  readonly recursionSteps: number;
}

/** The instructions up to `end` run this many times. */
interface Region {
  readonly end: number;
  readonly times: number;
}

/** In place of the opcode that calls the function of a `RecursionLimit`. */
export const COUNT_STEP = 'CountStep';
export const ENDLESS_STEPS = 1e9;

const STEPS = new Set(['Next', 'Prev', 'VNext', 'SorterNext']);
const WHOLE_TABLE = new Set(['Clear', 'Count']);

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

  visits(assumptions: Assumptions): number {
    let visits = 0;
    // The listing does not say which call leads to which program, so the busiest one counts.
    let calls = 1;
    for (const { code, loops } of this.#programs) {
      const walk = new Walk(code, assumptions, calls);
      walk.run(loops);
      visits += walk.visits;
      calls = Math.max(calls, walk.calls);
    }
    return visits;
  }
}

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

/** The rows of a cursor, a coroutine or a row set, which is filled anew `fills` times. */
interface Source {
  rows: number;
  readonly fills: number;
}

/** One pass over a program, in the order of its addresses. */
class Walk {
  visits = 0;
  /** How often it calls another program. */
  calls = 0;
  readonly #code: readonly Instruction[];
  readonly #assumptions: Assumptions;
  readonly #regions: Region[];
  readonly #cursors = new Map<number, Source>();
  readonly #registers = new Map<number, Source>();
  readonly #subroutines = new Map<number, Region>();

  constructor(code: readonly Instruction[], assumptions: Assumptions, times: number) {
    this.#code = code;
    this.#assumptions = assumptions;
    this.#regions = [{ end: Infinity, times }];
  }

  run(loopEnds: readonly Instruction[]): void {
    const starts = new Set(loopEnds.map((jump) => jump[3]));
    for (const instruction of this.#code) {
      const [at] = instruction;
      while (this.#regions.at(-1)!.end < at) this.#regions.pop();
      const subroutine = this.#subroutines.get(at);
      if (subroutine !== undefined) this.#regions.push(subroutine);
      for (const jump of starts.has(at) ? loopEnds.filter((it) => it[3] === at) : []) {
        this.#regions.push({ end: jump[0], times: this.#times * this.#roundsOf(jump) });
        this.visits += this.#times;
      }
      this.#followRows(instruction);
      this.#followControl(instruction);
    }
  }

  get #times(): number {
    return this.#regions.at(-1)!.times;
  }

  #roundsOf([end, opcode, cursor, start]: Instruction): number {
    const { equalRows, virtualRows, recursionSteps } = this.#assumptions;
    const [, first, register] = this.#code[start]!;
    if (opcode === 'VNext') return virtualRows;
    if (opcode === 'Goto' && first === 'Rewind') {
      const isCounted = this.#code.slice(start, end).some((it) => it[1] === COUNT_STEP);
      return isCounted ? recursionSteps : ENDLESS_STEPS;
    }
    const source = opcode === 'Goto' ? this.#registers.get(register) : this.#cursors.get(cursor);
    // A range loads its second bound between these two instructions.
    const isEquality = /^Idx[GL]/.test(first) && this.#code[start - 1]![1].startsWith('Seek');
    return Math.max(1, Math.min(source?.rows ?? 1, isEquality ? equalRows : Infinity));
  }

  #followRows([, opcode, p1, p2, p3]: Instruction): unknown {
    switch (opcode) {
      case 'OpenRead':
      case 'OpenWrite':
      case 'ReopenIdx':
        return this.#cursors.set(p1, { rows: this.#assumptions.rowsOf(p2, p3), fills: Infinity });
      case 'OpenEphemeral':
      case 'OpenAutoindex':
      case 'SorterOpen':
        return this.#cursors.set(p1, { rows: 0, fills: this.#times });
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
        return (this.visits += this.#times * this.#assumptions.rowsOf(p1, p2));
      case 'Count':
        return (this.visits += this.#times * (this.#cursors.get(p1)?.rows ?? 0));
      default:
        return undefined;
    }
  }

  #followControl([at, opcode, p1, p2]: Instruction): void {
    const times = this.#times;
    if (opcode === 'Program') this.calls = Math.max(this.calls, times);
    else if (opcode === 'Once') this.#regions.push({ end: p2 - 1, times: this.#regions[0]!.times });
    // This part runs only while a foreign key is violated.
    else if (opcode === 'FkIfZero') this.#regions.push({ end: p2 - 1, times: 0 });
    else if (opcode === 'Gosub' && p2 > at && times > (this.#subroutines.get(p2)?.times ?? 0)) {
      const end = this.#code.findLastIndex((it) => it[1] === 'Return' && it[2] === p1);
      this.#subroutines.set(p2, { end, times });
    }
  }

  #addRow(sources: Map<number, Source>, key: number): void {
    const source = sources.get(key) ?? { rows: 0, fills: this.#regions[0]!.times };
    sources.set(key, source);
    source.rows += this.#times / Math.max(1, source.fills);
  }
}
