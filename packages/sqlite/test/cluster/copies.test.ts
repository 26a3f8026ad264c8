import { expect, it } from 'vitest';
import { countOf, NOTES, PATIENT, useHosts } from '../node/support.ts';

const newDatabase = useHosts(1);

it('holds the answer to a commit if the database has lost its copies since the begin', async () => {
  const db = await newDatabase().start(1, { migrations: [NOTES] });
  const requireVoters = (count: number): void =>
    db.cluster.copies.require({ votersMin: () => count, holdsProposals: false, onLongWait() {} });
  const tx = await db.begin();
  await tx.run("INSERT INTO notes (body) VALUES ('first')");
  requireVoters(2);
  const answers: string[] = [];
  const writes = [
    tx.commit().then(() => answers.push('commit')),
    db.run("INSERT INTO notes (body) VALUES ('second')").then(() => answers.push('run')),
  ];
  await expect.poll(() => countOf(db), PATIENT).toBe(1);
  const late = db.with({ timeoutMs: 50 }).run('DELETE FROM notes');
  await expect(late).rejects.toMatchObject({ code: 'TIMED_OUT', indeterminate: false });
  expect([answers, await countOf(db)]).toEqual([[], 1]);
  requireVoters(1);
  await Promise.all(writes);
  expect([answers, await countOf(db)]).toEqual([['commit', 'run'], 2]);

  requireVoters(2);
  const waiting = expect(db.run('DELETE FROM notes')).rejects.toMatchObject({ code: 'STOPPED' });
  await db.close();
  await waiting;
});
