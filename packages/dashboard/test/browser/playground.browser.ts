import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { titled } from '@bellwether/testbed';
import { type Browser, type BrowserContextOptions, chromium, type Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { CHROMIUM, FLAGS, NO_CHROMIUM } from './chromium.ts';
import { picture } from './pictures.ts';

const BUILD = fileURLToPath(new URL('../../../../scripts/docs-playground.mjs', import.meta.url));
const SIZE = { width: 1200, height: 860 };
const PHONE = { width: 390, height: 800 };

/** Loaded from static files, without a server. */
describe.skipIf(NO_CHROMIUM)(titled('the playground', NO_CHROMIUM), () => {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-playground-'));
  let browser: Browser;
  let page: Page;
  const errors: string[] = [];

  beforeAll(async () => {
    execFileSync(process.execPath, [BUILD, directory], { stdio: ['ignore', 'ignore', 'inherit'] });
    browser = await chromium.launch({ executablePath: CHROMIUM!, args: FLAGS });
  });
  afterAll(async () => {
    await browser?.close();
    rmSync(directory, { recursive: true, force: true });
  });
  afterEach(async () => {
    await page.context().close();
    expect(errors.splice(0)).toEqual([]);
  });

  async function open(hash = '', options: BrowserContextOptions = {}): Promise<void> {
    const context = await browser.newContext({ viewport: SIZE, ...options });
    page = await context.newPage();
    page.on('pageerror', (error) => errors.push(error.message));
    await page.goto(`${pathToFileURL(join(directory, 'index.html')).href}${hash}`);
  }

  const button = (name: string) => page.getByRole('button', { name, exact: true });
  const reported = () => page.getByRole('region', { name: 'Events' }).getByRole('listitem');

  test('shows a leader die, a new one elected, and writes resume', async () => {
    await open();
    await page.getByText('Fast', { exact: true }).click();
    await reported().filter({ hasText: 'asks the others' }).first().waitFor();
    await reported().filter({ hasText: 'wins the election and becomes the leader' }).waitFor();
    await reported().filter({ hasText: 'Writes resume' }).waitFor();
    await page.getByText(/ 0 of them lost/).waitFor();
  });

  test('can be operated by keyboard, and its URL reproduces the run', async () => {
    await open('#nodes=5&seed=3', { reducedMotion: 'reduce' });
    // With reduced motion, playback starts paused.
    await button('Play').waitFor();
    await page.getByRole('button', { name: /^Node \d leader/ }).focus();
    await page.keyboard.press('Enter');
    await button('Kill').focus();
    await page.keyboard.press('Enter');
    await button('Next event').focus();
    const isReported = async (text: string) =>
      (await reported().filter({ hasText: text }).count()) > 0;
    while (!(await isReported('votes for'))) await page.keyboard.press('Enter');
    await picture(page, 'playground');
    const events = await reported().allInnerTexts();
    await page.reload();
    await button('Next event').focus();
    while ((await reported().count()) < events.length) await page.keyboard.press('Enter');
    expect(await reported().allInnerTexts()).toEqual(events);
  });

  test('fits a phone', async () => {
    await open('#story=split', {
      viewport: PHONE,
      isMobile: true,
      hasTouch: true,
      colorScheme: 'dark',
    });
    await reported().filter({ hasText: 'The network splits' }).waitFor();
    const width = await page.evaluate(() => document.documentElement.scrollWidth);
    expect(width).toBeLessThanOrEqual(PHONE.width);
  });
});
