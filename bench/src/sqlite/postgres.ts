import { execFile, execFileSync } from 'node:child_process';
import { appendFileSync, chownSync, existsSync, mkdtempSync, readdirSync } from 'node:fs';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { findFreePorts } from '@bellwether/testbed';
import { say } from '../program.ts';

const INSTALLED_IN = '/usr/lib/postgresql';
const SCHEMA =
  'CREATE TABLE orders (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, ' +
  'customer integer NOT NULL, item text NOT NULL); ' +
  'CREATE TABLE accounts (id integer PRIMARY KEY, balance integer NOT NULL); ' +
  'INSERT INTO accounts SELECT generate_series(0, 99), 0';
const INSERT = `\\set customer random(0, 99999)
INSERT INTO orders (customer, item) VALUES (:customer, 'a cup of coffee, and a slice of cake');
`;
/** The row lock makes it correct without retries, at the default isolation level. */
const DEPOSIT = `BEGIN;
SELECT balance FROM accounts WHERE id = :id FOR UPDATE \\gset
UPDATE accounts SET balance = :balance + 1 WHERE id = :id;
COMMIT;
`;
const STANDBY_POLLS_MAX = 300;

/** Debian's newest PostgreSQL server, if one is installed. */
function findPostgres(): string | undefined {
  const versions = existsSync(INSTALLED_IN) ? readdirSync(INSTALLED_IN) : [];
  const programs = versions.sort((a, b) => +b - +a).map((it) => join(INSTALLED_IN, it, 'bin'));
  return programs.find((directory) => existsSync(join(directory, 'initdb')));
}

/** PostgreSQL refuses to run as root. */
function ownerOfServers(): { uid: number; gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const idOf = (flag: string): number => Number(execFileSync('id', [flag, 'postgres']).toString());
  return { uid: idOf('-u'), gid: idOf('-g') };
}

/** A primary and one synchronous standby on loopback. They run until this process exits. */
export class Postgres {
  readonly #programs: string;
  readonly #directory: string;
  readonly #port: number;
  readonly #connection: readonly string[];
  readonly #owner = ownerOfServers();
  readonly #started: string[] = [];

  private constructor(programs: string, parent: string, port: number) {
    this.#programs = programs;
    this.#directory = mkdtempSync(join(parent, 'bellwether-bench-postgres-'));
    this.#port = port;
    this.#connection = ['-h', '127.0.0.1', '-p', String(port), '-U', 'bench'];
    if (this.#owner !== undefined) chownSync(this.#directory, this.#owner.uid, this.#owner.gid);
    process.on('exit', () => this.stop());
  }

  static async startIfInstalled(parent: string): Promise<Postgres | undefined> {
    const programs = findPostgres();
    if (programs === undefined) {
      say('PostgreSQL is not installed: apt-get install postgresql');
      return undefined;
    }
    const [primaryPort, standbyPort] = (await findFreePorts(2)) as [number, number];
    const postgres = new Postgres(programs, parent, primaryPort);
    postgres.#run('initdb', '-D', 'primary', '-U', 'bench', '--auth=trust', '--no-locale');
    postgres.#startServer('primary', primaryPort);
    postgres.#run('pg_basebackup', ...postgres.#connection, '-D', 'standby', '-R', '-c', 'fast');
    postgres.#startServer('standby', standbyPort);
    for (let polls = 0; !postgres.#hasSynchronousStandby; polls += 1) {
      if (polls === STANDBY_POLLS_MAX) throw new Error("PostgreSQL's standby did not connect");
      await sleep(100);
    }
    postgres.#query(SCHEMA);
    return postgres;
  }

  get name(): string {
    return `PostgreSQL ${this.#query('SHOW server_version').split(' ')[0]!}`;
  }

  /** Runs the statements in a new database, and returns its URL. */
  async createDatabase(name: string, statements: readonly string[]): Promise<string> {
    this.#query(`CREATE DATABASE ${name}`);
    const commands = statements.flatMap((sql) => ['-c', sql]);
    const args = [...this.#connection, '-X', '-v', 'ON_ERROR_STOP=1', ...commands, name];
    await promisify(execFile)(join(this.#programs, 'psql'), args, { cwd: this.#directory });
    return `postgres://bench@127.0.0.1:${this.#port}/${name}`;
  }

  checkStandby(): void {
    if (!this.#hasSynchronousStandby) throw new Error("PostgreSQL's standby has disconnected");
  }

  /** Inserts per second. Each of the connections runs one prepared statement at a time. */
  insert(connections: number, seconds: number): Promise<number> {
    return this.#measure(INSERT, connections, seconds);
  }

  /** Transactions per second that read one of `rows` accounts, and then write it. */
  deposit(connections: number, rows: number, seconds: number): Promise<number> {
    return this.#measure(`\\set id :client_id % ${rows}\n${DEPOSIT}`, connections, seconds);
  }

  async #measure(script: string, connections: number, seconds: number): Promise<number> {
    writeFileSync(join(this.#directory, 'load.sql'), script);
    const load = ['-n', '-M', 'prepared', '-f', 'load.sql', '-j', String(Math.min(2, connections))];
    const args = [...this.#connection, ...load, '-c', `${connections}`, '-T', `${seconds}`];
    const pgbench = join(this.#programs, 'pgbench');
    const options = { cwd: this.#directory };
    const { stdout } = await promisify(execFile)(pgbench, [...args, 'postgres'], options);
    this.checkStandby();
    return Number(/^tps = ([\d.]+)/m.exec(stdout)?.[1]);
  }

  stop(): void {
    for (const name of this.#started.splice(0)) {
      this.#run('pg_ctl', 'stop', '-D', name, '-m', 'immediate');
    }
    rmSync(this.#directory, { recursive: true, force: true });
  }

  get #hasSynchronousStandby(): boolean {
    return this.#query('SELECT sync_state FROM pg_stat_replication') === 'sync';
  }

  #startServer(name: string, port: number): void {
    const settings = [
      `port = ${port}`,
      "listen_addresses = '127.0.0.1'",
      "unix_socket_directories = ''",
      'max_connections = 200',
      "synchronous_standby_names = '*'",
    ];
    appendFileSync(join(this.#directory, name, 'postgresql.conf'), `${settings.join('\n')}\n`);
    this.#run('pg_ctl', 'start', '-w', '-D', name, '-l', `${name}.log`);
    this.#started.push(name);
  }

  #query(sql: string): string {
    return this.#run('psql', ...this.#connection, '-X', '-A', '-t', '-c', sql, 'postgres');
  }

  #run(program: string, ...args: readonly string[]): string {
    const options = { cwd: this.#directory, encoding: 'utf8', stdio: 'pipe' } as const;
    return execFileSync(join(this.#programs, program), args, { ...options, ...this.#owner }).trim();
  }
}
