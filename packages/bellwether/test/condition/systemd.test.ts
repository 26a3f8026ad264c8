import { chmodSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { titled, whyNoFileModes, whyNoLinux, whyNoShell } from '@bellwether/testbed';
import { expect, it, onTestFinished, vi } from 'vitest';
import { createLogger } from '../../src/common/log/logger.ts';
import { HEALTH_LIMITS } from '../../src/node/limits.ts';
import { NodeCondition } from '../../src/node/probes/node-condition.ts';
import { Systemd } from '../../src/node/probes/systemd.ts';
import { scratchDirectory } from '../support/scratch.ts';

const missing = whyNoLinux('systemd') ?? whyNoShell() ?? whyNoFileModes();

it.skipIf(missing !== undefined)(
  titled(
    'counts a long wait in discovery as started, and repeats READY=1 with the watchdog',
    missing,
  ),
  async () => {
    const home = scratchDirectory({
      'systemd-notify': '#!/bin/sh\necho "$1" >>"$0.log"\n',
      'systemd-notify.log': '',
    });
    chmodSync(join(home, 'systemd-notify'), 0o755);
    vi.stubEnv('PATH', `${home}:${process.env['PATH']}`);
    onTestFinished(() => void vi.unstubAllEnvs());
    vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval', 'performance'] });
    const condition = new NodeCondition();
    const log = createLogger({ level: 'error', format: 'text' }, 'serve');
    const systemd = Systemd.connect(condition, log, {
      NOTIFY_SOCKET: 's',
      WATCHDOG_USEC: '60000000',
    });
    // Reading a long log is not a wait for other nodes.
    vi.advanceTimersByTime(2 * HEALTH_LIMITS.startAloneMs);
    condition.waitsFor = 'node 2';
    vi.advanceTimersByTime(3 * HEALTH_LIMITS.startAloneMs);
    systemd?.stop();
    vi.useRealTimers();

    const said = (): string => readFileSync(join(home, 'systemd-notify.log'), 'utf8');
    await expect.poll(said, { timeout: 15_000 }).toContain('STOPPING=1');
    const [before, after] = said().split('STATUS=the node is waiting: node 2\n');
    expect(before).not.toContain('READY=1');
    expect(after).toMatch(/^(WATCHDOG=1\n)+(READY=1\nWATCHDOG=1\n){2,}STOPPING=1\n$/);
  },
);
