// One replica for replica-parent.ts, which sends it calls and receives their results.
import { deserialize } from 'node:v8';
import { openDatabase } from '@bellwether/sqlite';

function caught(tx, statements) {
  return statements.map(({ sql, params }) => {
    try {
      const { changes, rows } = tx.run(sql, params);
      return { changes, rows: rows.map((row) => Object.values(row)) };
    } catch ({ code, message }) {
      return { code, message };
    }
  });
}

async function caughtInCallback(tx, statements) {
  const results = [];
  for (const statement of statements) {
    results.push(await tx.execute(statement).catch(({ code, message }) => ({ code, message })));
  }
  return results;
}

process.on('disconnect', () => process.exit());

const db = await openDatabase({
  ...deserialize(Buffer.from(process.argv[2], 'base64')),
  transactions: { caught },
  onEvent: (event) => process.send({ event }),
  onDivergence: (divergence) => process.send({ divergence }),
});

const calls = {
  statement: (statements) => db.executeBatch(statements),
  batch: (statements) => db.executeBatch(statements),
  script: (statements) => db.exec(statements.map(({ sql }) => sql).join(';\n')),
  caught: (statements) =>
    statements.length === 2
      ? db.transaction('caught', statements)
      : db.transaction((tx) => caughtInCallback(tx, statements)),
  query: (sql) => db.execute({ sql }),
  leader: async () => db.cluster.leadership.leaderId,
};

process.on('message', ({ id, call, argument }) => {
  calls[call](argument).then(
    (value) => process.send({ id, outcome: { ok: true, value } }),
    ({ code, message }) => process.send({ id, outcome: { ok: false, error: { code, message } } }),
  );
});
process.send({ id: 0, outcome: { ok: true } });
