import { existsSync, mkdtempSync, readFileSync, rmSync, symlinkSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  findFreePortBlock,
  isAlive,
  nodeProcesses,
  ServerProcess,
  signalNode,
  titled,
  whyNoLinux,
} from '@bellwether/testbed';
import type { Page } from 'playwright-core';
import { expect, it, onTestFinished } from 'vitest';
import { NO_CHROMIUM } from './chromium.ts';
import { expectToFit, PHONE, Viewer } from './viewer.ts';

const ROOT = fileURLToPath(new URL('../../../../', import.meta.url));
const EXAMPLE = join(ROOT, 'examples/guestbook');
const SLOW = { timeout: 60_000, interval: 50 };
const MISSING = NO_CHROMIUM ?? whyNoLinux('"bellwether run"');
/** The program's, and for each replica one for clients, two for the cluster and one for `--admin`. */
const PORTS = 13;

interface Replica {
  readonly name: string;
  readonly url: string;
  readonly metricsUrl: string;
  pid: number;
}

interface Entry {
  readonly name: string;
  readonly message: string;
  readonly picture?: Buffer;
}

/** Runs the example's `start` script in a new directory, with free ports. */
async function startGuestbook() {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-guestbook-'));
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
  symlinkSync(join(EXAMPLE, 'dist'), join(directory, 'dist'));
  const manifest = readFileSync(join(EXAMPLE, 'package.json'), 'utf8');
  const { start } = (JSON.parse(manifest) as { scripts: { start: string } }).scripts;
  expect(readFileSync(join(EXAMPLE, 'README.md'), 'utf8')).toContain(start);
  const port = await findFreePortBlock(PORTS);
  const script = `cd "$0" && exec ${start.replace('8080:3000', `${port + 1}:${port}`)}`;
  const run = new ServerProcess(['sh', '-c', script, directory], {
    PATH: [join(ROOT, 'node_modules/.bin'), process.env['PATH']].join(delimiter),
    PORT: undefined,
    TMPDIR: directory,
    BELLWETHER_PORT: `${port + 4}`,
  });
  onTestFinished(async () => {
    if (run.isRunning) signalNode(run.pid!, 'SIGKILL');
    await run.waitForEnd();
  });
  await run.waitForOutput(/guestbook: replica \w serves 0 entries/);
  const rows = run.output.matchAll(/^(\w) +(\d+) +(http:\S+) +(http:\S+)\/dashboard\/$/gm);
  const replicas = Array.from(rows, ([, name, pid, url, admin]): Replica => {
    return { name: name!, pid: Number(pid), url: url!, metricsUrl: `${admin}/metrics` };
  });
  expect(replicas).toHaveLength(3);
  return { run, replicas, folder: join(directory, 'data') };
}

async function submit(page: Page, { name, message, picture }: Entry): Promise<void> {
  await page.getByLabel('Name').fill(name);
  await page.getByLabel('Message').fill(message);
  if (picture !== undefined) {
    const file = { name: '../picture.png', mimeType: 'image/png', buffer: picture };
    await page.getByLabel('Picture').setInputFiles(file);
  }
  await Promise.all([
    page.waitForEvent('load'),
    page.getByRole('button', { name: 'Sign' }).click(),
  ]);
}

/** Expects exactly these entries, as text, and each picture byte for byte. */
async function expectEntries(page: Page, entries: readonly Entry[]): Promise<void> {
  const shown = entries.toReversed();
  const articles = page.getByRole('article');
  expect(await articles.getByRole('heading').allInnerTexts()).toEqual(shown.map((it) => it.name));
  expect(await articles.locator('p').allInnerTexts()).toEqual(shown.map((it) => it.message));
  const pictures = shown.flatMap(({ picture }) => picture ?? []);
  const images = await articles.getByRole('img').all();
  expect(images).toHaveLength(pictures.length);
  for (const [at, image] of images.entries()) {
    expect(await image.evaluate((it: HTMLImageElement) => it.naturalWidth)).toBeGreaterThan(0);
    const src = await image.evaluate((it: HTMLImageElement) => it.src);
    const bytes = await (await page.request.get(src)).body();
    expect(bytes.equals(pictures[at]!)).toBe(true);
  }
}

const servingOn = async (page: Page): Promise<string | undefined> =>
  /replica (\w+)/.exec(await page.getByRole('banner').innerText())?.[1];

async function untilCopied({ metricsUrl }: Replica): Promise<void> {
  const metrics = async (): Promise<string> => (await fetch(metricsUrl)).text();
  await expect.poll(metrics, SLOW).toMatch(/^bellwether_run_data_ready(\{.*\})? 1$/m);
}

it(
  titled('the example guestbook keeps everything when its replica and folder are lost', MISSING),
  { skip: MISSING !== undefined, timeout: 180_000 },
  async () => {
    const { run, replicas, folder } = await startGuestbook();
    const viewer = await Viewer.launch();
    onTestFinished(() => viewer.close());
    const page = await viewer.newPage();
    page.setDefaultNavigationTimeout(SLOW.timeout);
    const starts = (): number => run.output.match(/^guestbook: /gm)!.length;
    const entries: Entry[] = [];
    await page.goto(replicas[0]!.url);

    for (const round of [1, 2]) {
      const name = await servingOn(page);
      const active = replicas.find((it) => it.name === name)!;
      const standbys = replicas.filter((it) => it !== active);
      for (const standby of standbys) await untilCopied(standby);
      const added = [
        { name: `<i>Guest ${round}</i>`, message: '<script>alert("&amp;")</script>\nGrüße 🐑' },
        { name: `"Painter" ${round}`, message: 'A picture.', picture: await page.screenshot() },
      ];
      for (const entry of added) await submit(page, entry);
      entries.push(...added);

      // The last answer has only just arrived. The supervisor's guard ends the program.
      const [processes, startsBefore] = [nodeProcesses(active.pid), starts()];
      process.kill(active.pid, 'SIGKILL');
      await expect.poll(() => processes.filter(isAlive), SLOW).toEqual([]);
      rmSync(folder, { recursive: true });
      expect(starts(), 'no program has started before the deletion').toBe(startsBefore);

      await page.goto(standbys[0]!.url);
      expect(standbys.map((it) => it.name)).toContain(await servingOn(page));
      await expectEntries(page, entries);
      // A second failure needs the third replica back.
      if (round === 2) continue;
      const [, pid] = await run.waitForOutput(/replica \w is back, with pid (\d+)/);
      active.pid = Number(pid);
    }

    const url = page.url();
    await submit(page, {
      name: 'Mallory',
      message: 'Not a picture.',
      picture: Buffer.from('<svg>'),
    });
    await page.getByText('The picture must be a PNG, JPEG, GIF or WebP file.').waitFor();
    const phone = await viewer.newPage(PHONE);
    await phone.goto(url);
    await expectEntries(phone, entries);
    await expectToFit(phone);
    await viewer.closePages();

    await run.end('SIGINT');
    expect(run.exitCode).toBe(0);
    expect(existsSync(join(folder, 'entries.jsonl'))).toBe(true);
  },
);
