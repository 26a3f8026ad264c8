/* The data proof must fail without the gate. The product has no switch, so a copy is changed. */
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { titled } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { lossesOf } from './cuts.ts';
import { DataSite, type DataSiteOptions, whyNoDataSite } from './data/data-site.ts';

/** In `ActiveData.gate`. Changes are still replicated, but no output waits for that. */
const WAIT = 'await this.#follower.untilReplicated();';
const NO_WAIT = 'this.#follower.untilReplicated().catch(() => {});';

function removeGate(directory: string): void {
  const bundle = join(directory, 'bundle');
  const names = readdirSync(bundle).filter((name) => name.endsWith('.js'));
  const files = names.map((name) => join(bundle, name));
  const gated = files.filter((file) => readFileSync(file, 'utf8').includes(WAIT));
  expect(gated, `the files with "${WAIT}"`).toHaveLength(1);
  writeFileSync(gated[0]!, readFileSync(gated[0]!, 'utf8').replace(WAIT, NO_WAIT));
}

const options: DataSiteOptions = {
  layout: 'three replicas',
  security: 'a secret',
  // Long enough for answers after the cut, also on a busy machine.
  flags: ['--lease=3s'],
  mutate: removeGate,
};
const reason = whyNoDataSite(options);

it.skipIf(reason)(
  titled('the oracle reports a loss if answers do not wait for a majority', reason),
  { timeout: 400_000 },
  async () => {
    const site = new DataSite(options);
    onTestFinished(({ task }) => site.destroy(task.result?.state === 'fail'));
    await site.start();
    const { active } = site;
    const cut = lossesOf(active, site.others(active), { manner: 'dropped', direction: 'all' });
    await site.whileCut(cut, () => site.untilMovedFrom(active));
    expect(site.violations).toContainEqual(expect.stringMatching(/has lost \d+ writes/));
  },
);
