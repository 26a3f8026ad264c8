import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect, it } from 'vitest';
import type { Database } from '../../src/index.ts';
import { countOf, fileIn, fill, layOutThree, NOTES, PATIENT, SHORT_LOG } from '../node/support.ts';

/** Only the index has the word in upper case. */
const WORDS = `CREATE TABLE words (word); CREATE INDEX upper ON words (upper(word));
  INSERT INTO words VALUES ('needle')`;

const integrityOf = (db: Database) => db.get('PRAGMA integrity_check').catch(String);

/** Replica 3 asks the follower, 1, for a lost file first. For a lost disk, the leader sends one. */
async function withDamagedIndexes(damaged: readonly number[], lost = 'file') {
  const { dataDirOf, start, startAll } = await layOutThree();
  const events: string[] = [];
  const options = { retention: SHORT_LOG, onEvent: (text: string) => void events.push(text) };
  const all = await startAll({ ...options, migrations: [NOTES, WORDS] });
  while (all.some((db) => db.cluster.status.raft.firstIndex <= 1)) {
    await all[2].run('INSERT INTO notes (body) VALUES (?)', 'x'.repeat(30_000));
  }
  await Promise.all(all.map((db) => countOf(db)));
  await Promise.all(all.map((db) => db.close()));
  for (const file of damaged.map((id) => fileIn(dataDirOf(id)))) {
    writeFileSync(file, readFileSync(file, 'latin1').replace('NEEDLE', 'NOODLE'), 'latin1');
  }
  rmSync(lost === 'file' ? fileIn(dataDirOf(3)) : dataDirOf(3), { recursive: true });
  const [first, second] = await Promise.all([start(1, options), start(2, options)]);
  await countOf(first);
  if (first.cluster.leadership.leaderId === 1) await first.cluster.transferLeadership(2);
  return { first, second, third: start(3, options), events };
}

describe('a copy for a peer', { timeout: 60_000 }, () => {
  it.each([
    ['file', 1],
    ['disk', 2],
  ])('with a lost %s is intact, and its first sender is repaired', async (lost, id) => {
    const { first, second, third, events } = await withDamagedIndexes([id], lost);
    expect(await integrityOf(await third)).toEqual({ integrity_check: 'ok' });
    await expect
      .poll(() => integrityOf(id === 1 ? first : second), PATIENT)
      .toEqual({ integrity_check: 'ok' });
    expect(events.join()).toContain('missing from index upper');
  });

  it('waits for a REINDEX if all have the damage, while they keep serving', async () => {
    const { first, second, third, events } = await withDamagedIndexes([1, 2]);
    const warnings = () => events.filter((text) => text.includes('run REINDEX')).length;
    await expect.poll(warnings, PATIENT).toBeGreaterThan(1);
    await first.run(fill('notes', 1));
    await second.exec('REINDEX');
    expect(await integrityOf(await third)).toEqual({ integrity_check: 'ok' });
  });
});
