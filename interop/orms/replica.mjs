// One replica of an application with better-auth, for packages/sqlite/test/orms.
import { serveTasks } from '@bellwether/testbed/tasks';
import { openDatabase } from '@bellwether/sqlite';
import { client } from '@bellwether/sqlite/knex';
import { dialect } from '@bellwether/sqlite/kysely';
import { betterAuth } from 'better-auth';
import { getMigrations } from 'better-auth/db/migration';
import knex from 'knex';
import { Kysely, sql } from 'kysely';
import { Migrator } from 'kysely/migration';

const password = 'correct horse battery';
const forever = () => new Promise(() => undefined);
let db, auth, onHalfway;

const optionsFor = (database) => ({
  database: { dialect: dialect(database), type: 'sqlite', transaction: true },
  baseURL: 'http://localhost',
  secret: 'q7Zr1mXw4Kp9Tn2Vb6Hs8Lc3Jd5Fg0Ya',
  telemetry: { enabled: false },
  emailAndPassword: {
    enabled: true,
    // The real hash would take most of the test's time.
    password: { hash: async (text) => text, verify: async (it) => it.hash === it.password },
  },
  // This runs inside the transaction, after the user's row has been inserted.
  databaseHooks: { account: { create: { before: async () => onHalfway?.() } } },
});

/** Each applies one migration, which `up` performs with a function that runs SQL. */
const MIGRATORS = {
  async kysely(up) {
    const only = { up: (kysely) => up((text) => sql.raw(text).execute(kysely)) };
    const provider = { getMigrations: async () => ({ only }) };
    const { error } = await new Migrator({
      db: new Kysely({ dialect: dialect(db) }),
      provider,
    }).migrateToLatest();
    if (error) throw error;
  },
  async knex(up) {
    const migrationSource = {
      getMigrations: async () => ['only'],
      getMigrationName: String,
      getMigration: async () => ({ up: (it) => up((text) => it.raw(text)), down: forever }),
    };
    await knex({ client: client(db) }).migrate.latest({
      migrationSource,
      disableTransactions: true,
    });
  },
};

const tasks = {
  async open(place) {
    db = await openDatabase({ ...place, secret: 'the secret of the three replicas', onEvent() {} });
    await db.transaction(async (tx) => (await getMigrations(optionsFor(tx))).runMigrations());
    auth = betterAuth(optionsFor(db));
  },
  leaderId: () => db.cluster.leadership.leaderId,
  column: async (text) => (await db.execute({ sql: text })).rows.flat(),
  signUp: async (email) =>
    void (await auth.api.signUpEmail({ body: { email, password, name: email } })),
  signIn: async (email) => (await auth.api.signInEmail({ body: { email, password } })).user.email,
  migrate: (orm) =>
    MIGRATORS[orm](async (run) => {
      await run(`CREATE TABLE by_${orm} (n)`);
      await onHalfway?.();
      await run(`INSERT INTO by_${orm} VALUES (1)`);
    }),
  /** Resolves when the task is in the middle of its transaction, where it then stays. */
  stallIn: (task, argument) =>
    new Promise((resolve, reject) => {
      onHalfway = () => (resolve(), forever());
      tasks[task](argument).catch(reject);
    }),
};

serveTasks(tasks);
