import { type Member, type MemberPlace, titled, withReplicas } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { PROJECT, whyNotInstalled } from './project.ts';

interface Tasks {
  open(place: MemberPlace): Promise<void>;
  leaderId(): number;
  column(sql: string): unknown[];
  signUp(email: string): void;
  signIn(email: string): string;
  migrate(orm: string): void;
  stallIn(task: 'signUp' | 'migrate', argument: string): void;
}

type Replicas = readonly Member<Tasks>[];

function prove(title: string, work: (all: Replicas) => Promise<void>): void {
  const program = new URL('replica.mjs', PROJECT);
  it.skipIf(whyNotInstalled)(
    titled(title, whyNotInstalled),
    () => withReplicas<Tasks, void>({ program }, ({ all }) => work(all)),
    180_000,
  );
}

async function rolesIn(all: Replicas) {
  await all[0]!.ask('column', 'SELECT 1');
  const leader = all[(await all[0]!.ask('leaderId')) - 1]!;
  return { leader, others: all.filter((member) => member !== leader) };
}

prove('better-auth signs users up on three replicas while leaders are killed', async (all) => {
  const emails: string[] = [];
  let count = 0;
  const signUpOn = (members: Replicas) =>
    Promise.all(
      [...members, ...members].map(async (member) => {
        for (let i = 0; i < 10; i++) {
          const email = `user${count++}@example.com`;
          await member.ask('signUp', email);
          emails.push(email);
        }
      }),
    );
  await signUpOn(all);
  for (const isLeaderInTransaction of [false, true]) {
    const { leader, others } = await rolesIn(all);
    if (isLeaderInTransaction) await leader.ask('stallIn', 'signUp', 'half@example.com');
    const signUps = signUpOn(others);
    if (!isLeaderInTransaction) await leader.ask('signIn', emails[0]!);
    await Promise.all([signUps, leader.kill()]);
    await leader.open();
    expect(await leader.ask('signIn', emails.at(-1)!)).toBe(emails.at(-1));
  }
  const twins = await Promise.allSettled(
    all.map((member) => member.ask('signUp', 'twin@example.com')),
  );
  expect(twins.filter(({ status }) => status === 'fulfilled')).toHaveLength(1);
  const expected = [...emails, 'twin@example.com'].sort();
  for (const member of all) {
    for (const from of ['user', 'user JOIN account ON userId = user.id']) {
      expect(await member.ask('column', `SELECT email FROM ${from} ORDER BY 1`)).toEqual(expected);
    }
  }
});

prove(
  'the others complete a migration of Kysely or Knex whose replica is killed halfway',
  async (all) => {
    for (const orm of ['kysely', 'knex']) {
      const { leader, others } = await rolesIn(all);
      await leader.ask('stallIn', 'migrate', orm);
      await Promise.all([...others.map((member) => member.ask('migrate', orm)), leader.kill()]);
      await leader.open();
      await leader.ask('migrate', orm);
      expect(await leader.ask('column', `SELECT n FROM by_${orm}`)).toEqual([1]);
    }
  },
);
