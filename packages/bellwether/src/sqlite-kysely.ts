/** The Kysely dialect: the same as `@bellwether/sqlite/kysely`. */
export * from '#sqlite-kysely';
