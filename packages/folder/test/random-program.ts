/* Seeded random operations on the files and databases of a folder. Each is one step of a program. */
import * as fs from 'node:fs';
import { dirname } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { RandomSql } from '@bellwether/testbed';
import { withFile } from '../src/local/sqlite-files.ts';
import { Aio, giveName, Mapping, openUnnamed, waysToWrite } from './ways-to-write.ts';

const NAMES = ['a', 'b', 'c', 'x-wal', '\u00ff\n'];
const DATABASES = ['one.db', 'two.db'];
const MODES = ['WAL', 'WAL', 'WAL', 'DELETE', 'TRUNCATE', 'PERSIST'];
const SETTINGS = [
  'wal_autocheckpoint = 5',
  'wal_autocheckpoint = 20',
  'journal_size_limit = 0',
  'journal_size_limit = 20000',
  // Three whole frames, so that a truncation leaves no trace.
  `journal_size_limit = ${32 + 3 * (24 + 4096)}`,
  'journal_size_limit = -1',
  'cache_size = 2',
  'locking_mode = EXCLUSIVE',
  'wal_checkpoint(TRUNCATE)',
  'wal_checkpoint(RESTART)',
  'wal_checkpoint(PASSIVE)',
];

export class RandomProgram {
  readonly steps: string[] = [];
  readonly #random: RandomSql;
  readonly #connections = new Map<string, DatabaseSync>();
  /** Descriptors for appending, by their inodes. */
  readonly #logs = new Map<number, number>();
  /** Those for reading and writing. Their files may have lost the name under which they were opened. */
  readonly #files: number[] = [];
  /** The files of these stay large enough. */
  readonly #mappings = new Map<number, Mapping>();
  #aio: Aio | undefined;
  #folder = '';

  constructor(seed: number) {
    this.#random = new RandomSql(Math.imul(seed, 0x9e3779b1));
  }

  below(count: number): number {
    return this.#random.below(count);
  }

  start(folder: string): void {
    this.#folder = folder;
    this.steps.push(`start in ${folder}`);
  }

  stop(): void {
    for (const name of DATABASES) this.#close(name);
    this.#closeFiles();
    this.#endMappings();
  }

  /** An operation that its files do not allow has no effect, or only a part of it. */
  step(): void {
    const kinds = [this.#fileOperations, this.#writeOperations, this.#databaseOperations];
    const operations = this.#pick(kinds).call(this);
    const [name, perform] = this.#pick(Object.entries(operations));
    try {
      this.steps.push(JSON.stringify(name));
      perform();
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code === undefined) throw error;
      this.steps.push(`  failed: ${(error as NodeJS.ErrnoException).code}`);
    }
  }

  #fileOperations(): Record<string, () => void> {
    const [name, otherName] = [this.#name(), this.#name()];
    const [path, other] = [this.#place(name), this.#place(otherName)];
    const { O_RDWR, O_CREAT, O_NOFOLLOW } = fs.constants;
    const change = (action: (file: number, size: number) => unknown) => (): void => {
      const file = fs.openSync(path, O_RDWR | O_CREAT | O_NOFOLLOW);
      const { ino, size } = fs.fstatSync(file);
      if (!this.#mappings.has(ino)) action(file, size);
      fs.closeSync(file);
    };
    const write = (file: number, at: number) => fs.writeSync(file, this.#bytes(), 0, undefined, at);
    const isReal = (): boolean => !fs.lstatSync(path).isSymbolicLink();
    return {
      [`overwrite ${name}`]: change((file, size) => write(file, this.below(size + 1))),
      [`append to ${name}`]: change(write),
      [`write beyond ${name}`]: change((file, size) => write(file, size + this.below(20_000))),
      [`resize ${name}`]: change((file, size) => fs.ftruncateSync(file, this.below(2 * size))),
      [`keep ${name} open`]: change((file) => {
        const { ino, nlink } = fs.fstatSync(file);
        if (nlink === 1 && !this.#logs.has(ino)) this.#logs.set(ino, fs.openSync(path, 'a'));
      }),
      'extend the open files': () =>
        this.#logs.forEach((file) => fs.writeSync(file, this.#bytes())),
      'close the open files': () => this.#closeFiles(),
      [`replace ${name}`]: () => {
        fs.writeFileSync(this.#place('new'), this.#bytes());
        fs.renameSync(this.#place('new'), path);
      },
      [`rename ${name} to ${otherName}`]: () => fs.renameSync(path, other),
      [`remove ${name}`]: () => removeTree(path),
      [`mkdir ${name}`]: () => fs.mkdirSync(path),
      [`mkdir ${name} anew`]: () => {
        if (fs.existsSync(path)) removeTree(path);
        fs.mkdirSync(path);
      },
      [`symlink ${name}`]: () => fs.symlinkSync(this.#pick(['nowhere', '/no/such/\u00e9']), path),
      [`link ${name} as ${otherName}`]: () => isReal() && fs.linkSync(path, other),
      [`chmod ${name}`]: () => isReal() && fs.chmodSync(path, this.#pick([0o700, 0o755, 0o770])),
      [`touch ${name}`]: () => fs.lutimesSync(path, 1, 1e9 + this.below(1e6) / 1e3),
    };
  }

  /** Each way to write, through a descriptor that is new or old, and through lasting mappings. */
  #writeOperations(): Record<string, () => void> {
    const name = this.#name();
    const [path, scratch] = [this.#place(name), dirname(this.#folder)];
    const outside = `${scratch}/outside-${this.below(2)}`;
    const { O_RDWR, O_CREAT, O_NOFOLLOW } = fs.constants;
    const open = (at: fs.PathLike = path): number => fs.openSync(at, O_RDWR | O_CREAT | O_NOFOLLOW);
    const ways = waysToWrite(scratch, () => (this.#aio ??= new Aio()));
    const [way, write] = this.#pick(Object.entries(ways));
    const writeTo = (file: number): void => {
      const { size, ino } = fs.fstatSync(file);
      if (size === 0) fs.writeSync(file, this.#bytes(), 0, undefined, 0);
      else if (way !== 'a reflink' || !this.#mappings.has(ino))
        write(file, this.#bytes(), this.below(size));
    };
    const map = (file: number): void => {
      const { size, ino } = fs.fstatSync(file);
      if (size > 0 && !this.#mappings.has(ino)) this.#mappings.set(ino, new Mapping(file, size));
    };
    const writeMapped = (it: Mapping) => it.write(this.#bytes(), this.below(it.bytes.length));
    return this.#pick<Record<string, () => void>>([
      { [`${way} to ${name}`]: () => withFile(open(), writeTo) },
      { [`${way} to the open files`]: () => this.#files.forEach(writeTo) },
      { 'write to the mappings': () => this.#mappings.forEach(writeMapped) },
      {
        [`open ${name}`]: () => this.#files.push(open()),
        [`map ${name}, and close it`]: () => withFile(open(), map),
        'map the open files': () => this.#files.forEach(map),
      },
      {
        'end the mappings, and AIO': () => this.#endMappings(),
        [`open a file, and name it ${name} later`]: () => {
          this.#files.push(openUnnamed(scratch));
          giveName(this.#files.at(-1)!, path);
        },
        [`link ${name} from outside`]: () => {
          fs.rmSync(outside, { force: true });
          if (fs.lstatSync(path).isFile()) fs.linkSync(path, outside);
        },
        [`${way} to an outside name`]: () => withFile(open(outside), writeTo),
      },
    ]);
  }

  #closeFiles(): void {
    for (const file of [...this.#logs.values(), ...this.#files.splice(0)]) fs.closeSync(file);
    this.#logs.clear();
  }

  #endMappings(): void {
    for (const it of [...this.#mappings.values(), this.#aio]) it?.close();
    this.#mappings.clear();
    this.#aio = undefined;
  }

  #databaseOperations(): Record<string, () => void> {
    const name = this.#pick(DATABASES);
    const path = `${this.#folder}/${name}`;
    const run = (sql: string) => ({
      [`${name}: ${sql}`.slice(0, 70)]: () => this.#open(name).exec(sql),
    });
    const value = (): string => `'${this.below(1e9)}' || hex(zeroblob(${this.below(3_000)}))`;
    const insert = (): string => `INSERT OR REPLACE INTO t VALUES (${this.below(40)}, ${value()});`;
    const inserts = (count: number): string => Array.from({ length: count }, insert).join('');
    const choice = this.below(20);
    if (choice < 8) return run(inserts(1 + this.below(choice < 6 ? 2 : 12)));
    if (choice < 12) return run(`PRAGMA ${this.#pick(SETTINGS)}`);
    return {
      ...run(`BEGIN; ${inserts(8)}`),
      ...run('COMMIT'),
      ...run('ROLLBACK'),
      ...run(`DELETE FROM t WHERE id % 3 = ${this.below(3)}`),
      ...run('VACUUM'),
      ...run(`PRAGMA journal_mode = ${this.#pick(MODES)}`),
      [`close ${name}`]: () => this.#close(name),
      [`copy the other over ${name}`]: () => {
        this.#closeAll();
        fs.writeFileSync(
          path,
          fs.readFileSync(`${this.#folder}/${DATABASES.find((it) => it !== name)}`),
        );
      },
      [`swap the databases`]: () => {
        this.#closeAll();
        const [one, two, spare] = [...DATABASES, 'spare.db'].map((it) => `${this.#folder}/${it}`);
        for (const [from, to] of [
          [one, spare],
          [two, one],
          [spare, two],
        ])
          fs.renameSync(from!, to!);
      },
    };
  }

  #open(name: string): DatabaseSync {
    if (!this.#connections.has(name)) {
      const database = new DatabaseSync(`${this.#folder}/${name}`);
      this.#connections.set(name, database);
      database.exec('PRAGMA synchronous = OFF');
      if (this.below(3) > 0)
        database.exec('PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 10');
      database.exec('CREATE TABLE IF NOT EXISTS t (id INTEGER PRIMARY KEY, v)');
    }
    return this.#connections.get(name)!;
  }

  /** Opening a database first recovers it, so that its file is all of it. */
  #closeAll(): void {
    for (const name of DATABASES) {
      this.#open(name);
      this.#close(name);
    }
  }

  #close(name: string): void {
    this.#connections.get(name)?.close();
    this.#connections.delete(name);
  }

  #name(): string {
    return Array.from({ length: this.#pick([1, 1, 1, 2, 2, 3]) }, () => this.#pick(NAMES)).join(
      '/',
    );
  }

  #place(name: string): Buffer {
    return Buffer.from(`${this.#folder}/${name}`, 'latin1');
  }

  #bytes(): Buffer {
    const length = 1 + this.below(this.#pick([10, 5_000, 30_000]));
    return Buffer.alloc(length, this.below(8) === 0 ? 0 : `${this.below(1e9)} `);
  }

  #pick<T>(choices: readonly T[]): T {
    return choices[this.below(choices.length)]!;
  }
}

function removeTree(path: Buffer): void {
  if (!fs.lstatSync(path).isDirectory()) return fs.unlinkSync(path);
  for (const name of fs.readdirSync(path, 'buffer'))
    removeTree(Buffer.concat([path, Buffer.from('/'), name]));
  fs.rmdirSync(path);
}
