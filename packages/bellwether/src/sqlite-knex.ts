/** The Knex client: the same as `@bellwether/sqlite/knex`. */
export * from '#sqlite-knex';
