import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { findFreePorts, stopUnderTraffic } from '@bellwether/testbed';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { blockOf, ROOT } from './blocks.ts';
import { installBellwether } from './installation.ts';

/** The programs of the page, by the name in their first line. */
function programsOf(page: string): ReadonlyMap<string, string> {
  const text = readFileSync(join(ROOT, 'docs', 'guides', page), 'utf8');
  const blocks = text.matchAll(/^```js\n(\/\/ (\S+\.js)\n[\s\S]*?)^```/gm);
  return new Map([...blocks].map((match) => [match[2]!, match[1]!]));
}

/** Runs a `curl` of the page, whose comment shows the answer; resolves with status and body. */
async function ask(line: string, ports: readonly number[]): Promise<string> {
  const match = /^curl (?:-X (\w+) )?127\.0\.0\.1:800(\d)(\/\S+) +# ([^:]+)/.exec(line);
  if (match === null) throw new Error(`nothing runs "${line}"`);
  const [, method = 'GET', id, path, shown] = match;
  const url = `127.0.0.1:${ports[Number(id) - 1]}${path}`;
  const { stdout } = await promisify(execFile)('curl', ['-X', method, '-w', '%{http_code}', url]);
  const [body, status] = stdout.split('\n');
  expect(body).toBe(shown);
  return `${status} ${body}`;
}

describe('the program of docs/guides/embedding.md', () => {
  let directory: string;
  const nodes: ChildProcess[] = [];

  beforeEach(() => {
    directory = mkdtempSync(join(tmpdir(), 'bellwether-embedding-'));
    installBellwether(directory);
    writeFileSync(join(directory, 'package.json'), '{ "type": "module" }');
  });
  afterEach(async () => {
    for (const node of nodes) {
      if (node.exitCode === null && node.signalCode === null) {
        node.kill('SIGKILL');
        await once(node, 'exit');
      }
    }
    rmSync(directory, { recursive: true, force: true });
  });

  it('keeps accounts, refuses an overdraft, and survives the loss of one node', async () => {
    const [peer1, peer2, peer3, ...http] = await findFreePorts(6);
    for (const [name, code] of programsOf('embedding.md')) {
      const ours = code
        .replace('4100 + each', `[${peer1}, ${peer2}, ${peer3}][each - 1]`)
        .replace('8000 + id', `[${http.join(', ')}][id - 1]`);
      writeFileSync(join(directory, name), ours);
    }
    const [starts = '', ...lines] = blockOf('docs/guides/embedding.md', 'node node.js')
      .trim()
      .split('\n');
    for (const [, file, id] of starts.matchAll(/node (\S+) (\d) &/g)) {
      nodes.push(spawn(process.execPath, [file!, id!], { cwd: directory }));
    }
    await Promise.all(nodes.map((node) => once(node.stdout!, 'data')));
    const answers: string[] = [];
    for (const line of lines) {
      const job = nodes[Number(/^kill -9 %(\d)/.exec(line)?.[1]) - 1];
      job?.kill('SIGKILL');
      if (job === undefined) answers.push(await ask(line, http));
      else await once(job, 'exit');
    }
    expect(answers).toEqual(['200 100', '200 100', '409 anna would be overdrawn', '200 100']);
    const stop = () => (nodes[1]!.kill('SIGTERM'), once(nodes[1]!, 'exit'));
    expect(await stopUnderTraffic(`http://127.0.0.1:${http[1]}/ben/1`, stop)).toEqual([200]);
    expect(nodes[1]!.exitCode).toBe(0);
  }, 60_000);
});
