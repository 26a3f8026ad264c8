import { spawnSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { isInstalled, titled, whyNoLinux } from '@bellwether/testbed';
import { describe, expect, it, onTestFinished } from 'vitest';

const SCRIPT = join(import.meta.dirname, '..', '..', '.ci', 'run');

/** Runs `.ci/run` with shell functions in place of its programs. Each step seems to take an hour. */
function runCi({ failing = 'nothing', exitCode = 1 }) {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-ci-'));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [BASH_ENV, CALLS] = [join(directory, 'programs'), join(directory, 'calls')];
  writeFileSync(
    BASH_ENV,
    `dpkg() { false; }
     node() { true; }
     timeout() {
       SECONDS=$((SECONDS + 3600))
       echo "$*" >>"$CALLS"
       [[ $* != *"${failing}"* ]] || return ${exitCode}
     }`,
  );
  const env = { PATH: process.env['PATH'], BASH_ENV, CALLS };
  const { status, stdout } = spawnSync('bash', [SCRIPT], {
    env,
    encoding: 'utf8',
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const slices = /to repeat the long tests: .* long (.*)/.exec(stdout)![1]!.split(' ');
  return { status, stdout, slices, calls: readFileSync(CALLS, 'utf8') };
}

const missing = whyNoLinux('the tools of CI') ?? (isInstalled('bash') ? undefined : 'no bash');

describe.skipIf(missing !== undefined)(titled('.ci/run', missing), () => {
  it('omits nothing on a slow machine', () => {
    const { status, calls, slices } = runCi({});
    expect(status).toBe(0);
    expect(calls.match(/(?<=--shard=)\S+/g)).toEqual(['1/5', '2/5', '3/5', '4/5', '5/5']);
    expect(slices).toEqual(['simulator', 'replicas-upgrade']);
  });

  it('fails if a proof cannot run', () => {
    const { status, stdout } = runCi({ failing: 'proof -- chaos', exitCode: 77 });
    expect(status).toBe(1);
    expect(stdout).toContain('chaos: it cannot run on this machine');
  });

  it('fails if a program cannot be installed', () => {
    const { status, stdout } = runCi({ failing: 'apt-get' });
    expect(status).toBe(1);
    expect(stdout).toContain('could not install zookeeper');
  });
});
