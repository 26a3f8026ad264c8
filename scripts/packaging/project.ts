import {
  cpSync,
  existsSync,
  mkdirSync,
  mkdtempSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { npmInstall, output, ROOT } from './manifests.ts';
import { prepared } from './prepared.ts';
import type { Consumer } from './programs.ts';

/** The ORMs, and their names in the checkout. Kysely 0.28 is the last with a CommonJS build. */
const SQLITE_PEERS = { 'drizzle-orm': 'drizzle-orm', knex: 'knex', kysely: 'kysely-0.28' };

/** A directory with nothing in it but what is installed and written there. */
export class EmptyProject {
  readonly directory: string;

  constructor(
    manifest: object = { type: 'module', private: true },
    directory = mkdtempSync(join(tmpdir(), 'bellwether-packages-')),
  ) {
    this.directory = directory;
    this.write('package.json', JSON.stringify(manifest));
  }

  /** The installed command `bellwether`. */
  get command(): string {
    return join(this.directory, 'node_modules', '.bin', 'bellwether');
  }

  write(name: string, content: string): void {
    writeFileSync(join(this.directory, name), content);
  }

  install(...args: readonly string[]): Promise<void> {
    return npmInstall(this.directory, ...args);
  }

  /** Copies what npm has installed from the tarball of `bellwether`, or from all tarballs. */
  async copyInstalled(which: 'bellwether' | 'all'): Promise<void> {
    const from = join(await prepared(which), 'node_modules');
    cpSync(from, join(this.directory, 'node_modules'), { recursive: true, verbatimSymlinks: true });
  }

  /**
   * Links a package of another project, as pnpm does.
   *
   * @param place that project's directory
   * @param alias the package's name there
   */
  link(name: string, place: string, alias = name): void {
    const link = join(this.directory, 'node_modules', name);
    mkdirSync(dirname(link), { recursive: true });
    symlinkSync(join(place, 'node_modules', alias), link);
  }

  /** Links the checkout's copies. */
  linkPeers(): void {
    for (const [name, alias] of Object.entries(SQLITE_PEERS)) {
      if (!existsSync(join(this.directory, 'node_modules', name))) this.link(name, ROOT, alias);
    }
  }

  /** Runs a program of this project with Node.js; `node` is another one's path. */
  run(file: string, node: string = process.execPath): Promise<string> {
    return output(node, [file], this.directory);
  }

  /**
   * Compiles a file as a strict project does; rejects with the compiler's errors.
   *
   * @param place a directory whose node_modules has the compiler and the types of Node.js
   */
  async compile(consumer: Consumer, place: string): Promise<void> {
    const { name, file, module, moduleResolution, checks } = consumer;
    const modules = join(place, 'node_modules');
    const compilerOptions = {
      module,
      moduleResolution,
      target: 'es2022',
      lib: ['es2023'],
      types: ['node'],
      strict: true,
      exactOptionalPropertyTypes: true,
      noUncheckedIndexedAccess: true,
      // Once, our own declarations too, as a project has it that checks its libraries.
      skipLibCheck: checks !== 'all',
      noEmit: true,
      typeRoots: [join(modules, '@types')],
    };
    this.write(`tsconfig.${name}.json`, JSON.stringify({ compilerOptions, files: [file] }));
    const tsc = join(modules, 'typescript', 'bin', 'tsc');
    await output(process.execPath, [tsc, '-p', `tsconfig.${name}.json`], this.directory);
  }

  npx(...args: readonly string[]): Promise<string> {
    return output('npx', ['--no-install', ...args], this.directory);
  }

  remove(): void {
    rmSync(this.directory, { recursive: true, force: true });
  }
}
