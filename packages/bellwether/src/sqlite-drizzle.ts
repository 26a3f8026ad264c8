/** The Drizzle driver: the same as `@bellwether/sqlite/drizzle`. */
export * from '@bellwether/sqlite/drizzle';
