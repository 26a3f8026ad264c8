/** The Drizzle driver: the same as `@bellwether/sqlite/drizzle`. */
export * from '#sqlite-drizzle';
