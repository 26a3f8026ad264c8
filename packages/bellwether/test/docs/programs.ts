import { spawnSync } from 'node:child_process';
import { mkdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT, type Block } from './blocks.ts';
import { installBellwether, isOfSeparatePackage } from './installation.ts';

const SETTINGS = {
  extends: join(ROOT, 'tsconfig.base.json'),
  compilerOptions: {
    composite: false,
    declaration: false,
    declarationMap: false,
    sourceMap: false,
    // An example may declare things that it does not use.
    noUnusedLocals: false,
    noUnusedParameters: false,
    noImplicitAny: false,
    types: ['node'],
    typeRoots: [join(ROOT, 'node_modules', '@types')],
  },
  include: ['*/*.ts'],
};

/** Packages that the reader of a page about an adapter has installed. */
const THIRD_PARTY_PACKAGES = [
  'drizzle-orm',
  'express',
  'express-rate-limit',
  'keyv',
  'knex',
  'kysely',
];

const projectOf = ({ page }: Block): string => (isOfSeparatePackage(page) ? 'separate' : 'user');

/**
 * Programs of pages, compiled together as a user's would be: with the package `bellwether` alone,
 * except those on the pages of the separate packages.
 */
export class Programs {
  readonly #directory: string;
  readonly #names: ReadonlyMap<Block, string>;
  /** Those that name a host besides the test's server. */
  readonly #naming = new Set<string>();
  readonly #output: string;

  /**
   * @param parent a directory that is removed after the tests
   * @param servers takes the place of the servers that the pages name
   */
  constructor(blocks: readonly Block[], parent: string, servers: string) {
    this.#directory = join(parent, 'programs');
    mkdirSync(this.#directory);
    this.#names = new Map(blocks.map((block, i) => [block, `${projectOf(block)}/block${i}`]));
    installBellwether(join(this.#directory, 'user'));
    for (const name of THIRD_PARTY_PACKAGES) {
      const link = join(this.#directory, 'user', 'node_modules', name);
      symlinkSync(join(ROOT, 'node_modules', name), link);
    }
    mkdirSync(join(this.#directory, 'separate'));
    symlinkSync(join(ROOT, 'node_modules'), join(this.#directory, 'separate', 'node_modules'));
    this.#write('package.json', '{ "type": "module" }');
    this.#write('tsconfig.json', JSON.stringify(SETTINGS));
    for (const [{ code, given }, name] of this.#names) {
      const declared = given.map((each) => `declare const ${each}: any;\n`).join('');
      const ours = code.replaceAll(/'zk1:2181[^'/]*/g, `'${servers}`);
      if (/[\w\]]:\d{3,5}\b|:\/\//.test(ours.replaceAll(servers, ''))) this.#naming.add(name);
      this.#write(`${name}.ts`, `${ours}\n${declared}export {};\n`);
    }
    const tsc = join(ROOT, 'node_modules', '.bin', 'tsc');
    const { stdout } = spawnSync(tsc, ['--pretty', 'false'], {
      cwd: this.#directory,
      encoding: 'utf8',
    });
    this.#output = stdout;
    const others = stdout.split('\n').filter((line) => /^(?!\w+\/block|\s).*error/.test(line));
    if (others.length > 0) throw new Error(others.join('\n'));
  }

  /** The compiler's errors for a program, with line numbers relative to its block. */
  validateScenario(block: Block): readonly string[] {
    const name = `${this.#names.get(block)}.ts(`;
    return this.#output.split('\n').filter((line) => line.startsWith(name));
  }

  /** Runs a program, and returns its errors. A program that names other hosts is not run. */
  run(block: Block): string {
    const name = this.#names.get(block)!;
    if (this.#naming.has(name)) return 'it names a host that is not the server of the test';
    const { status, stderr } = spawnSync(process.execPath, [`${name}.js`], {
      cwd: this.#directory,
      encoding: 'utf8',
      timeout: 15_000,
    });
    return status === 0 ? '' : `exit code ${status}: ${stderr}`;
  }

  #write(name: string, text: string): void {
    writeFileSync(join(this.#directory, name), text);
  }
}
