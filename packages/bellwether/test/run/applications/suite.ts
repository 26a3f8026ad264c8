import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { titled, whyNoNetworks } from '@bellwether/testbed';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import type { Application } from './application.ts';
import { FAILOVERS } from './failovers.ts';
import { whyNoPython } from './integrity.ts';
import { HOSTS, Machines } from './machines.ts';
import { Trial } from './trial.ts';

const ROUNDS = 10;
const SEED = Number(process.env['CHAOS_SEED'] ?? 1);
const INSTALL_MS_MAX = 900_000;

/**
 * Defines the proof. Each step begins where the one before has ended, so a failure ends it.
 *
 * @param endureMinutes for how long further failovers follow; the client must have `remove`
 */
export function describeApplication(application: Application, endureMinutes = 0): void {
  const reason = whyNoNetworks() ?? whyNoPython() ?? application.whyNot;
  const title = titled(`${application.name} under bellwether run --data`, reason);
  describe.skipIf(reason)(title, { timeout: 300_000 }, () => {
    let machines: Machines;
    let trial: Trial;
    let hasFailed = true;

    beforeAll(async () => {
      const installation = await application.install();
      machines = await Machines.create((directory) => installation.deploy(directory));
      for (const host of HOSTS)
        expect(await machines.run(host, ['ip', 'route', 'show', 'default'])).toBe('');
      trial = await Trial.prepare({ machines, application, installation });
      hasFailed = false;
    }, INSTALL_MS_MAX);

    beforeEach(({ task, skip, onTestFailed }) => {
      skip(hasFailed, 'an earlier test has failed');
      onTestFailed(() => void (hasFailed = true));
      machines.note(task.name);
    });

    afterAll(async () => {
      // Either is undefined if the setup has failed before it.
      const requests = trial?.close() ?? [];
      if (machines === undefined) return;
      await machines.shutDown();
      if (!hasFailed && !process.env['KEEP_LOGS']) return machines.removeFiles();
      writeFileSync(join(machines.directory, 'requests'), requests.join('\n'));
      console.error(`The logs, the folders and the requests are in ${machines.directory}`);
    });

    it('adopts the existing data of one replica', () => trial.adopt());

    for (let round = 1; round <= ROUNDS; round += 1) {
      // There is an odd number of them, so each follows a write once and an upload once.
      const failover = FAILOVERS[(round + SEED + FAILOVERS.length - 2) % FAILOVERS.length]!;
      const after = round % 2 === 1 ? 'write' : 'upload';
      it(`${round}: loses nothing in ${failover.name}`, () => trial.failOver(failover, after));
    }

    if (endureMinutes > 0) {
      const timeout = (endureMinutes + 10) * 60_000;
      it(`levels off in ${endureMinutes} minutes of failovers`, { timeout }, async () => {
        expect(await trial.endure(endureMinutes)).toEqual([]);
      });
    }

    it('leaves intact folders, on which the program runs alone', async () => {
      await trial.leave();
      console.log(trial.summary);
    });
  });
}
