import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { applyPatch, type Mutant } from './mutant.ts';
import type { Report, Task } from './runner.ts';

export const ROOT = rootAbove(dirname(fileURLToPath(import.meta.url)));
const RUNNER = join(ROOT, 'packages/simulator/test/mutants/runner.ts');
const COPIED = new Set(['src', 'dist', 'package.json']);
/** A seed takes a fraction of a second; one that takes this long is in an endless loop. */
const SEED_SECONDS_MAX = 300;

/** The result of testing a mutant, and the number of seeds that it took. */
export type Verdict =
  | (Catch & { readonly seeds: number })
  | { readonly kind: 'survived'; readonly seeds: number }
  | { readonly kind: 'stuck'; readonly seeds: number };

/** A seed that showed a bug. */
export type Catch = Extract<Report, { readonly kind: 'caught' }>;

/** Reads an unmodified source file, given relative to `packages/`. */
export function originalSource(file: string): string {
  return readFileSync(join(ROOT, 'packages', file), 'utf8');
}

/** Returns each changed file with all its patches applied. */
export function patchedSources({ patches }: Mutant): ReadonlyMap<string, string> {
  const sources = new Map<string, string>();
  for (const patch of patches) {
    const source = sources.get(patch.file) ?? originalSource(patch.file);
    sources.set(patch.file, applyPatch(source, patch));
  }
  return sources;
}

/**
 * A temporary copy of the packages, so that mutants never touch published code. Mutants are built
 * into it one at a time. The compiler type-checks them and rebuilds only what changed.
 */
export class Workbench {
  readonly #directory = mkdtempSync(join(tmpdir(), 'bellwether-mutant-'));
  /** Files that the current mutant has changed. */
  #changed: readonly string[] = [];

  constructor() {
    const packages = readdirSync(join(ROOT, 'packages'));
    for (const name of packages) this.#copyPackage(name);
    cpSync(join(ROOT, 'tsconfig.base.json'), join(this.#directory, 'tsconfig.base.json'));
    const modules = join(this.#directory, 'node_modules');
    mkdirSync(join(modules, '@bellwether'), { recursive: true });
    for (const name of packages) {
      const target = name === 'bellwether' ? name : join('@bellwether', name);
      symlinkSync(join(this.#directory, 'packages', name), join(modules, target));
    }
    for (const name of readdirSync(join(ROOT, 'node_modules'))) {
      if (name.startsWith('.') || name === '@bellwether' || name === 'bellwether') continue;
      symlinkSync(join(ROOT, 'node_modules', name), join(modules, name));
    }
    this.#addRunner();
  }

  get packages(): string {
    return join(this.#directory, 'packages');
  }

  /** Replaces the previous mutant with this one. Throws with the compiler's output. */
  async build(mutant: Mutant): Promise<void> {
    for (const file of this.#changed) this.#write(file, originalSource(file));
    const sources = patchedSources(mutant);
    for (const [file, source] of sources) this.#write(file, source);
    this.#changed = [...sources.keys()];
    const tsc = join(ROOT, 'node_modules/typescript/bin/tsc');
    try {
      await promisify(execFile)(process.execPath, [tsc, '-b', join(this.#directory, 'runner')]);
    } catch (error) {
      const { stdout } = error as { stdout?: string };
      const what = `${mutant.name} can't be compiled:\n${stdout ?? String(error)}`;
      throw new Error(what, { cause: error });
    }
  }

  /** Runs seeds until one reveals the bug. `onPassed` is called after each that does not. */
  async run(
    { application = 'register', nodes, faults, plan }: Mutant,
    order: readonly number[],
    onPassed: (count: number) => void,
  ): Promise<Verdict> {
    const child = this.#spawn({ seeds: order, application, nodes, faults, plan, until: 'first' });
    let seeds = 0;
    for await (const report of reportsOf(child)) {
      if (report === 'stuck') return { kind: 'stuck', seeds: seeds + 1 };
      seeds += 1;
      if (report.kind === 'caught') return { ...report, seeds };
      onPassed(seeds);
    }
    if (seeds === order.length) return { kind: 'survived', seeds };
    throw new Error(`the runner ended with ${child.exitCode} after ${seeds} seeds`);
  }

  /** Runs all seeds, and returns those that revealed the bug. */
  async runAll(
    mutant: Mutant,
    seeds: readonly number[],
    faults = mutant.faults,
  ): Promise<readonly Catch[]> {
    const { application = 'register', nodes, plan } = mutant;
    const found: Catch[] = [];
    const task = { seeds, application, nodes, plan, until: 'all', faults } as const;
    for await (const report of reportsOf(this.#spawn(task))) {
      if (report !== 'stuck' && report.kind === 'caught') found.push(report);
    }
    return found;
  }

  remove(): void {
    rmSync(this.#directory, { recursive: true, force: true });
  }

  #spawn(task: Task): ChildProcess {
    const runner = join(this.#directory, 'runner/dist/runner.js');
    const args = [runner, JSON.stringify(task)];
    return spawn(process.execPath, args, { stdio: ['ignore', 'pipe', 'inherit'] });
  }

  #write(file: string, source: string): void {
    writeFileSync(join(this.#directory, 'packages', file), source);
  }

  #copyPackage(name: string): void {
    const from = join(ROOT, 'packages', name);
    const to = join(this.#directory, 'packages', name);
    for (const item of readdirSync(from)) {
      if (COPIED.has(item)) {
        cpSync(join(from, item), join(to, item), { recursive: true, preserveTimestamps: true });
      }
    }
    // npm puts a dependency here if the root has another version of it.
    const own = join(from, 'node_modules');
    if (existsSync(own)) symlinkSync(own, join(to, 'node_modules'));
  }

  #addRunner(): void {
    const directory = join(this.#directory, 'runner');
    mkdirSync(directory);
    cpSync(RUNNER, join(directory, 'runner.ts'));
    const config = {
      extends: '../tsconfig.base.json',
      compilerOptions: { rootDir: '.', outDir: 'dist', types: ['node'] },
      references: [{ path: '../packages/simulator/src' }],
    };
    writeFileSync(join(directory, 'tsconfig.json'), JSON.stringify(config));
    writeFileSync(join(directory, 'package.json'), JSON.stringify({ type: 'module' }));
  }
}

/** Yields the runner's reports, and 'stuck' if a seed does not terminate. */
async function* reportsOf(child: ChildProcess): AsyncGenerator<Report | 'stuck'> {
  const { stdout } = child;
  if (stdout === null) throw new Error('the runner has no stdout pipe');
  const ended = new Promise((resolve) => child.once('close', resolve));
  // Counts timer ticks instead of elapsed time, because both processes may be suspended.
  let seconds = 0;
  let isStuck = false;
  const timer = setInterval(() => {
    isStuck = ++seconds > SEED_SECONDS_MAX;
    if (isStuck) child.kill('SIGKILL');
  }, 1_000);
  try {
    for await (const line of createInterface({ input: stdout })) {
      seconds = 0;
      yield JSON.parse(line) as Report;
    }
    await ended;
    if (isStuck) yield 'stuck';
  } finally {
    clearInterval(timer);
    child.kill('SIGKILL');
  }
}

function rootAbove(directory: string): string {
  if (existsSync(join(directory, 'tsconfig.base.json'))) return directory;
  const above = dirname(directory);
  if (above === directory) throw new Error('the root of the repository is not above this file');
  return rootAbove(above);
}
