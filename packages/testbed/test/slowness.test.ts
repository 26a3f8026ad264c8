import { execFileSync } from 'node:child_process';
import {
  closeSync,
  existsSync,
  fsyncSync,
  mkdtempSync,
  openSync,
  readFileSync,
  rmSync,
  writeSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import {
  CpuQuota,
  Network,
  runLater,
  SlowDisk,
  titled,
  whyNoCpuQuotas,
  whyNoDelays,
  whyNoNetworks,
  whyNoSlowDisks,
} from '../src/index.ts';

/** Far longer than anything takes without the fault, even on a busy machine. */
const SLOW_MS = 300;

/** Prints the time that a connection to a closed port takes to be refused: one round trip. */
const ROUND_TRIP = `
  const began = performance.now();
  const socket = require('net').connect(9, process.argv[1]);
  socket.on('error', () => console.log(performance.now() - began));`;

const noDelays = whyNoNetworks() ?? whyNoDelays();
describe.skipIf(noDelays)(titled('a delayed link', noDelays), () => {
  it('is slow in the given direction only, until it is healed', async () => {
    const network = Network.create(3);
    onTestFinished(() => network.destroy());
    const roundTripMs = async (to: number): Promise<number> => {
      const command = [process.execPath, '-e', ROUND_TRIP, network.addressOf(to)] as const;
      const [program, ...args] = network.commandOn(1, command);
      return Number(await runLater(program, args));
    };
    const heal = await network.delay([{ from: 1, to: 2, delayMs: SLOW_MS }]);
    const delayedMs = await roundTripMs(2);
    expect(delayedMs).toBeGreaterThanOrEqual(SLOW_MS);
    expect(delayedMs).toBeLessThan(2 * SLOW_MS);
    expect(await roundTripMs(3)).toBeLessThan(SLOW_MS);
    await heal();
    expect(await roundTripMs(2)).toBeLessThan(SLOW_MS);
  });
});

const noSlowDisks = whyNoSlowDisks();
describe.skipIf(noSlowDisks)(titled('a slow disk', noSlowDisks), () => {
  it('takes the given time once per flush, and leaves nothing behind', () => {
    const parent = mkdtempSync(join(tmpdir(), 'bellwether-slow-'));
    const disk = new SlowDisk(parent, 0);
    onTestFinished(() => {
      disk.remove();
      rmSync(parent, { recursive: true });
    });
    const file = openSync(join(disk.directory, 'file'), 'w');
    const flushMs = (): number => {
      const beganMs = performance.now();
      writeSync(file, 'x');
      fsyncSync(file);
      return performance.now() - beganMs;
    };
    expect(flushMs()).toBeLessThan(SLOW_MS);
    disk.setFlushMs(SLOW_MS);
    const slowMs = flushMs();
    expect(slowMs).toBeGreaterThanOrEqual(SLOW_MS);
    expect(slowMs).toBeLessThan(2 * SLOW_MS);
    disk.setFlushMs(0);
    closeSync(file);
    disk.remove();
    expect(existsSync(disk.directory)).toBe(false);
    expect(readFileSync('/proc/mounts', 'utf8')).not.toContain(parent);
  });
});

const noQuotas = whyNoCpuQuotas();
describe.skipIf(noQuotas)(titled('a CPU quota', noQuotas), () => {
  it('throttles a busy process', () => {
    const quota = new CpuQuota(0.2);
    onTestFinished(() => quota.remove());
    const spin = 'while (process.cpuUsage().user < 100_000);';
    const [program, ...args] = quota.commandIn([process.execPath, '-e', spin]);
    const beganMs = performance.now();
    execFileSync(program, args);
    expect(performance.now() - beganMs).toBeGreaterThan(SLOW_MS);
    expect(quota.periods.throttled).toBeGreaterThan(0);
  });
});
