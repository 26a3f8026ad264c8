import { execFile } from 'node:child_process';
import { chmodSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { readBlocks, ROOT } from './blocks.ts';

const PAGE = 'docs/operating/recovery.md';

/** A block of the page. */
interface Step {
  /** The heading above it. */
  readonly section: string;
  readonly code: string;
}

/** The steps of docs/operating/recovery.md, and a shell to run them in. */
export class Runbook {
  readonly directory: string;
  readonly #steps: readonly Step[];
  readonly #done = new Set<Step>();

  /** @param bellwether the program behind the command of that name */
  constructor(directory: string, bellwether: readonly string[]) {
    const lines = readFileSync(join(ROOT, PAGE), 'utf8').split('\n');
    const blocks = readBlocks().filter(({ page }) => page === PAGE);
    this.#steps = blocks.map(({ place, code }) => {
      const above = lines.slice(0, Number(place.split(':')[1]));
      return { section: above.findLast((line) => line.startsWith('## '))?.slice(3) ?? '', code };
    });
    this.directory = directory;
    const program = join(directory, 'bin', 'bellwether');
    mkdirSync(join(directory, 'bin'));
    writeFileSync(program, `#!/bin/sh\nexec '${bellwether.join("' '")}' "$@"\n`);
    chmodSync(program, 0o755);
  }

  /** The text of a section's block, counted from 0, which the caller is about to run. */
  take(section: string, position = 0): string {
    const step = this.#steps.filter((each) => each.section === section)[position];
    if (step === undefined) throw new Error(`"${section}" has no block ${position}`);
    this.#done.add(step);
    return step.code;
  }

  /** The same as commands. */
  commands(section: string, position = 0): readonly string[] {
    const lines = this.take(section, position).split('\n');
    return lines.filter((line) => line !== '' && !line.startsWith('#'));
  }

  /** The blocks of these sections that were never taken. */
  left(isMeant: (section: string) => boolean): readonly Step[] {
    return this.#steps.filter((step) => isMeant(step.section) && !this.#done.has(step));
  }

  /** Resolves with the command's output, and rejects if it fails. */
  async shell(command: string, variables: NodeJS.ProcessEnv = {}): Promise<string> {
    const path = `${join(this.directory, 'bin')}:${process.env['PATH']}`;
    const options = { cwd: this.directory, env: { ...process.env, ...variables, PATH: path } };
    try {
      return (await promisify(execFile)('sh', ['-c', command], options)).stdout;
    } catch (cause) {
      const { message, stdout } = cause as Error & { readonly stdout: string };
      throw new Error(`${message}${stdout}`, { cause });
    }
  }
}
