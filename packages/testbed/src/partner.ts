import {
  type ChildProcessWithoutNullStreams,
  execFile,
  spawn,
  spawnSync,
} from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { createInterface } from 'node:readline';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const INTEROP = fileURLToPath(new URL('../../../interop/', import.meta.url));
const JARS = join(INTEROP, 'curator', 'target', 'dependency');

/** Returns the reason why Curator cannot run here, or undefined. */
export function whyNoCurator(): string | undefined {
  if (spawnSync('javac', ['-version']).status !== 0) return 'no javac in the PATH';
  const hasJars = existsSync(JARS) && readdirSync(JARS).some((jar) => jar.includes('x-discovery'));
  return hasJars ? undefined : 'mvn -q -B -f interop/curator/pom.xml dependency:copy-dependencies';
}

/** The distribution's python3 has kazoo, but another python3 may come first in the PATH. */
function findPython(): string | undefined {
  return [process.env['PYTHON'] ?? 'python3', '/usr/bin/python3'].find(
    (program) => spawnSync(program, ['-c', 'import kazoo']).status === 0,
  );
}

export function whyNoKazoo(): string | undefined {
  return findPython() === undefined ? 'no python3 can import kazoo' : undefined;
}

/** A third-party client in a separate process, driven by one command and one reply per line. */
export class Partner {
  readonly #child: ChildProcessWithoutNullStreams;
  readonly #lines: AsyncIterator<string>;
  #errors = '';

  private constructor(program: string, args: readonly string[]) {
    this.#child = spawn(program, args);
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]();
    this.#child.stderr.setEncoding('utf8').on('data', (text: string) => {
      this.#errors = (this.#errors + text).slice(-4_000);
    });
  }

  /** Resolves once it is connected. Partner.java lists its commands. */
  static async curator(servers: string): Promise<Partner> {
    const classes = mkdtempSync(join(tmpdir(), 'bellwether-curator-'));
    const removeClasses = (): void => rmSync(classes, { recursive: true, force: true });
    const directory = join(INTEROP, 'curator', 'src', 'partner');
    const sources = readdirSync(directory).map((name) => join(directory, name));
    const classpath = [classes, join(JARS, '*')].join(delimiter);
    const options = ['-cp', classpath, '-d', classes];
    await promisify(execFile)('javac', [...options, ...sources]).catch((error: unknown) => {
      removeClasses();
      throw error;
    });
    const partner = new Partner('java', ['-Xmx128m', '-cp', classpath, 'partner.Partner', servers]);
    partner.#child.once('close', removeClasses);
    return await partner.#ready();
  }

  /** Resolves once it is connected. partner.py lists its commands. */
  static kazoo(servers: string): Promise<Partner> {
    return new Partner(findPython()!, [join(INTEROP, 'kazoo', 'partner.py'), servers]).#ready();
  }

  async #ready(): Promise<this> {
    const line = await this.#read();
    if (line !== 'READY') throw new Error(`the partner did not start: ${line}`);
    return this;
  }

  async #read(): Promise<string> {
    const { value, done } = await this.#lines.next();
    if (done !== true) return value;
    throw new Error(`the partner has ended: ${this.#errors}`);
  }

  ask(command: string): Promise<string> {
    this.#child.stdin.write(`${command}\n`);
    return this.#read();
  }

  async end(): Promise<void> {
    const exit = once(this.#child, 'exit');
    this.#child.stdin.end();
    await exit;
  }
}
