import { titled } from '@bellwether/testbed';
import { afterAll, afterEach, beforeAll, beforeEach, describe, expect } from 'vitest';
import { type Layout, Site, type SiteOptions, whyNoSite } from './site.ts';

export const SEED = Number(process.env['CHAOS_SEED'] ?? 1);

/** Every seed has a secret in one layout and certificates in the other. The next swaps them. */
export function securityOf(layout: Layout): SiteOptions['security'] {
  return (SEED % 2 === 1) === (layout === 'three replicas') ? 'a secret' : 'certificates';
}

/**
 * Defines tests that share one site. After each, the program must serve through all replicas, and
 * the oracle must find nothing. After a failure the rest is skipped, since it would only repeat it.
 */
export function describeSite(
  title: string,
  options: SiteOptions,
  define: (site: () => Site) => void,
): void {
  const reason = whyNoSite(options);
  const name = `${title}: ${options.layout}, with ${options.security}`;
  describe.skipIf(reason)(titled(name, reason), { timeout: 150_000 }, () => {
    let site: Site;
    let hasFailed = false;
    const onFailed = (): void => {
      hasFailed = true;
      site.onFailed();
    };

    beforeAll(async () => {
      site = new Site(options);
      await site.start().catch((error: unknown) => {
        onFailed();
        throw error;
      });
    }, 400_000);

    beforeEach(({ task, skip, onTestFailed }) => {
      skip(hasFailed, 'an earlier test has failed');
      onTestFailed(onFailed);
      site.note(`${task.name}; the program runs on ${site.instance.replica}`);
    });

    afterEach(async ({ task }) => {
      if (hasFailed) return;
      expect(site.violations).toEqual([]);
      if (task.result?.state === 'fail') return;
      await site.recover();
      expect(site.violations).toEqual([]);
    }, 200_000);

    afterAll(() => site.destroy());
    define(() => site);
  });
}
