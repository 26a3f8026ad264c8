/** Replicated SQLite: the same as `@bellwether/sqlite`. */
export * from '#sqlite';
