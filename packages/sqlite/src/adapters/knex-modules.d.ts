/** The parts of Knex that a client builds on. Knex publishes no declarations for these modules. */
declare module 'knex/lib/dialects/better-sqlite3/index.js' {
  class Client {
    /** True for the client of a transaction. */
    readonly transacting?: boolean;
    constructor(config: object);
    _formatBindings(bindings: unknown): unknown[];
    ddl(compiler: unknown, pragma: unknown, connection: unknown): unknown;
    transaction(container: unknown, ...rest: unknown[]): unknown;
  }
  export = Client;
}

declare module 'knex/lib/migrations/migrate/Migrator.js' {
  type Method = (this: { knex: { client: unknown } }, ...args: unknown[]) => Promise<unknown>;
  const migrator: { Migrator: { prototype: Record<string, Method | undefined> } };
  export = migrator;
}
