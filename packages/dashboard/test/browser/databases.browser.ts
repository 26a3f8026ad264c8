import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { findFreePorts, PlainSqlite, titled } from '@bellwether/testbed';
import { type App, createHandler } from 'bellwether';
import { openDatabase } from 'bellwether/sqlite';
import { startTestApp, type TestApp } from 'bellwether/testing';
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { NO_CHROMIUM } from './chromium.ts';
import { picture } from './pictures.ts';
import { expectToFit, PHONE, Viewer } from './viewer.ts';

const MARKUP = '<img src=x class=injected>';
const dashboard = { authorize: () => true };
const migrations = [
  { name: 'orders and carts', sql: 'CREATE TABLE orders (item); CREATE TABLE carts (item)' },
  { name: MARKUP, sql: `CREATE TABLE "${MARKUP}" (n)` },
];

let viewer: Viewer;
let shop: TestApp;

const tabsOf = (page: Page) => page.getByRole('navigation', { name: 'Views' }).getByRole('link');
const follow = (page: Page, name: string) => page.getByRole('link', { name, exact: true }).click();

describe.skipIf(NO_CHROMIUM)(titled('the dashboard inside a program', NO_CHROMIUM), () => {
  beforeAll(async () => {
    const setup = async (app: App) => ({
      db: await openDatabase({ app, name: 'sales', migrations }),
    });
    viewer = await Viewer.launch();
    shop = await startTestApp({ name: 'shop', dashboard, setup });
  }, 60_000);
  afterEach(() => viewer.closePages());
  afterAll(() => Promise.all([viewer.close(), shop.stop()]));

  test('names the replicas', async () => {
    const page = await viewer.visit(shop.node(1).app.handler);
    for (const { app } of shop.nodes) {
      await page.getByRole('table', { name: 'Replicas' }).getByText(app.replica.name).waitFor();
    }
    expect(await page.getByRole('main').innerText()).not.toMatch(/\bnode/i);
    await picture(page, 'app-replicas');
  });

  test("has the server's tabs behind one entry, at their own addresses", async () => {
    const page = await viewer.visit(shop.node(1).app.handler, '#/sessions');
    const internals = page.getByRole('navigation', { name: 'Internals' }).getByRole('link');
    expect((await tabsOf(page).allTextContents()).join()).toBe(
      'Replicas,Jobs,Queues,Locks,Maps,Databases,Load,Failovers,Internals',
    );
    expect(await internals.allTextContents()).toEqual(['Groups', 'Services', 'Sessions', 'Znodes']);
    expect(await page.locator('.tabs [aria-current]').allTextContents()).toEqual([
      'Internals',
      'Sessions',
    ]);
    const sessions = page.getByRole('table', { name: 'Sessions' });
    await sessions.getByText('replica-2').first().waitFor();
    expect(await sessions.innerText()).not.toContain('127.0.0.1');
    await follow(page, 'Jobs');
    await internals.first().waitFor({ state: 'detached' });
  });

  test('states what the planned availability assumes', async () => {
    const page = await viewer.visit(shop.node(1).app.handler, '#/failovers');
    await page
      .getByRole('region', { name: 'Availability' })
      .getByText('each replica has its own machine, fails once in 30 d, and is back after 10 min')
      .waitFor();
  });

  test('shows maps and their entries as text', async () => {
    const { app } = shop.node(1);
    const map = app.map(`a/${MARKUP}`);
    await map.set(MARKUP, MARKUP, { ttlMs: 3_600_000 });
    await map.set('größe', 'x'.repeat(5_000));
    const page = await viewer.visit(app.handler, '#/maps');
    await follow(page, `a/${MARKUP}`);
    const row = page.getByRole('row', { name: `${MARKUP} "${MARKUP}"` });
    await row.getByText(/^in /).waitFor();
    expect(await page.locator('.injected').count()).toBe(0);
    await picture(page, 'app-map');
    await page.getByLabel('Filter by key').fill('GRÖ');
    await row.waitFor({ state: 'detached' });
    await page.getByRole('row', { name: /^größe "x{199}…/ }).waitFor();
  });

  test('shows a database, and the loss of a copy', async () => {
    const page = await viewer.visit(shop.node(1).app.handler, '#/databases');
    const panel = page.getByRole('region', { name: 'sales' });
    const { name } = shop.node(3).app.replica;
    await panel.getByText('3 of 3').waitFor();
    expect(await panel.getByLabel('Tables').getByRole('listitem').allTextContents()).toEqual([
      MARKUP,
      'carts',
      'orders',
    ]);
    await panel.getByText(`2. ${MARKUP}`).waitFor();
    await shop.kill(3);
    await panel.getByText(`${name} down`).waitFor();
    await picture(page, 'app-databases');
    await follow(page, 'Details');
    await page.getByText(`${name}: no answer`).waitFor();
    expect(await page.getByLabel('Group', { exact: true }).inputValue()).toBe('sales');
    const indexes = async () => new Set(await page.getByText(/^index \d+$/).allTextContents()).size;
    await expect.poll(indexes, { timeout: 15_000 }).toBe(1);
    await picture(page, 'app-database');
    await follow(page, 'Failovers');
    await page.getByText(/%/).first().waitFor();
    await follow(page, 'Internals');
    await page.getByRole('row', { name: /^sales degraded/ }).waitFor();
    await picture(page, 'app-groups');
    await follow(page, 'Jobs');
    await page.getByText('No job is declared').waitFor();
  });

  test("shows locks and jobs by the program's names, without addresses", async () => {
    const { app } = shop.node(2);
    const jobs = [
      app.cron('expire bookings', '0 3 * * *', () => undefined),
      app.singleton('mail/out', ({ signal }) => once(signal, 'abort').then(() => undefined)),
    ];
    onTestFinished(() => Promise.all(jobs.map((job) => job.stop())).then(() => undefined));
    await using _lock = await app.lock(`größe ${MARKUP}`).acquire();
    await using _lease = await app.semaphore('100 %', 2).acquire();
    const page = await viewer.visit(shop.node(1).app.handler, '#/locks');
    const panel = (name: string) => page.getByRole('region', { name, exact: true });
    await panel('expire bookings').getByText('cron job').waitFor();
    await panel('mail/out').getByText('singleton').waitFor();
    await panel('100 %').getByText('semaphore').waitFor();
    await panel(`größe ${MARKUP}`).getByText('replica-2').waitFor();
    expect(await page.getByRole('main').innerText()).not.toMatch(/\/apps|%\w|127\.0|Address/);
    expect(await page.locator('.injected').count()).toBe(0);
    await picture(page, 'app-locks');
    await page.getByLabel('Filter by name').fill('expire b');
    await panel('mail/out').waitFor({ state: 'detached' });
    await panel('expire bookings').waitFor();
  });

  test('names the table in which replicas differ', async () => {
    const root = mkdtempSync(join(tmpdir(), 'bellwether-pages-'));
    onTestFinished(() => rmSync(root, { recursive: true }));
    const peers = (await findFreePorts(3)).map((port, at) => ({
      id: at + 1,
      host: 'localhost',
      port,
    }));
    const quiet = { onEvent: () => undefined, onDivergence: () => undefined };
    const dbs = await Promise.all(
      peers.map(({ id }) =>
        openDatabase({ id, peers, dataDir: join(root, `${id}`), migrations, ...quiet }),
      ),
    );
    for (const db of dbs) {
      onTestFinished(() => db.close());
      const file = new PlainSqlite(
        join(root, `${db.cluster.id}/durable-state/default/database.sqlite`),
      );
      file.rows(`INSERT INTO "${MARKUP}" VALUES (?)`, [db.cluster.id]);
      file.close();
    }
    await dbs[0]!.run('INSERT INTO carts VALUES (1)');
    const page = await viewer.visit(createHandler(dbs[0]!, { dashboard }));
    await page.getByText(`differ in table ${MARKUP}`).first().waitFor();
    await page.getByText('bellwether keep').first().waitFor();
    expect(await page.locator('.injected').count()).toBe(0);
    await picture(page, 'diverged-database');
  });

  test('shows a standalone database on a phone, until it is closed', async () => {
    const dataDir = mkdtempSync(join(tmpdir(), 'bellwether-pages-'));
    const db = await openDatabase({ dataDir, migrations });
    onTestFinished(() => db.close().then(() => rmSync(dataDir, { recursive: true })));
    const page = await viewer.visit(createHandler(db, { dashboard }), '', PHONE);
    await page.getByRole('heading', { name: /^Node \d+ is the leader/ }).waitFor();
    expect(await tabsOf(page).allTextContents()).toEqual(['Cluster', 'Database', 'Failovers']);
    await follow(page, 'Database');
    await page.getByText('1. orders and carts').waitFor();
    await expectToFit(page);
    await picture(page, 'standalone-database');
    await follow(page, 'Failovers');
    await page.getByText(/has seen no failovers/).waitFor();
    await db.close();
    await page.getByText(/^No response from/).waitFor();
  });
});
