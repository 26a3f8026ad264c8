import { startTestApp } from 'bellwether/testing';
import Fastify from 'fastify';
import { expect, it } from 'vitest';
import type { Ticket } from '../src/page.ts';
import { addShop } from '../src/shop.ts';

const SLOW = { timeout: 40_000, interval: 50 };

it('sells each seat once while every replica is killed in turn', { timeout: 120_000 }, async () => {
  await using shop = await startTestApp({
    async setup(app) {
      const server = Fastify();
      const db = await addShop(server, app);
      const mails: string[] = [];
      app.map<Ticket>('tickets').on('change', ({ value }) => mails.push(String(value?.state)));
      const post = async (url: string, body = {}) => {
        const response = await server.inject({ method: 'POST', url, body });
        return response.json<{ outcome?: string }>().outcome ?? String(response.statusCode);
      };
      return {
        db,
        mails,
        tickets: () => app.queue('tickets').status(),
        book: (id: string, seats: number | string, name = 'Anna') =>
          post('/bookings', { id, show: 2, name, seats }),
        pay: (id: string) => post(`/bookings/${id}/payment`),
        lists: async () => (await server.inject('/lists')).body,
      };
    },
  });
  expect(await shop.node(1).book('first', 2, '<b>Anna</b>')).toBe('booked');
  expect(await shop.node(2).lists()).toContain('&#60;b&#62;Anna');
  expect(await shop.node(1).book('bad', 'many')).toBe('400');
  expect(await shop.node(1).book('bad', 1, 'a\0b')).toBe('400');
  const paid = await Promise.all(shop.nodes.map(({ pay }) => pay('first')));
  expect(paid).toEqual(['paid', 'paid', 'paid']);
  await expect.poll(shop.node(1).tickets, SLOW).toMatchObject({ waiting: 0, totals: { done: 1 } });
  await expect.poll(shop.node(2).lists, SLOW).toMatch(/ticket sent by replica-\d/);
  expect(shop.nodes.flatMap(({ mails }) => mails)).toContain('being sent');

  for (const lost of [1, 2, 3]) {
    await shop.kill(lost);
    const repeated = await Promise.all(shop.nodes.map(({ book }) => book(`order-${lost}`, 5)));
    expect(repeated).toEqual(['booked', 'booked']);
    const { db, lists } = shop.nodes[0]!;
    const marksLeader = async () => {
      const leader = shop.nodes.find((it) => it.db.cluster.id === db.cluster.leadership.leaderId);
      return (await lists()).match(/[\w-]+(?= <mark>)/g)?.join() === `replica-${leader?.id}`;
    };
    await expect.poll(marksLeader, SLOW).toBe(true);
    const restarted = await shop.restart(lost);
    expect(await restarted.lists()).toContain(`The Tempest: ${18 - 5 * lost} free`);
  }
  const race = await Promise.all(shop.nodes.map(({ book, id }) => book(`last-${id}`, 3)));
  expect(race.sort()).toEqual(['booked', 'not enough seats', 'not enough seats']);

  await shop.node(1).db.run('UPDATE bookings SET expires = 0');
  await expect.poll(shop.node(2).lists, SLOW).toContain('The Tempest: 18 free');
  expect(await shop.node(3).pay('order-1')).toBe('expired');
});
