import { mkdirSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import type { Page } from 'playwright-core';

const DIRECTORY = fileURLToPath(new URL('../../../../docs/pictures/', import.meta.url));

/**
 * Takes screenshots for the docs if `PICTURES=1`; they differ on every run, so this is opt-in. If
 * `PICTURES` is a directory, it also receives screenshots that the docs do not use.
 */
export async function picture(page: Page, name: string): Promise<void> {
  const isForDocs = process.env['PICTURES'] === '1';
  const place = isForDocs ? DIRECTORY : process.env['PICTURES'];
  if (place === undefined || (isForDocs && !/^dashboard-|^playground$/.test(name))) return;
  const session = await page.context().newCDPSession(page);
  // Playwright cannot write WebP, which is a third the size of PNG.
  const { data } = await session.send('Page.captureScreenshot', { format: 'webp', quality: 82 });
  mkdirSync(place, { recursive: true });
  writeFileSync(`${place}/${name}.webp`, Buffer.from(data, 'base64'));
  await session.detach();
}
