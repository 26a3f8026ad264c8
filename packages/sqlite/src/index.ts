/** Replicated SQLite. The `bellwether` package re-exports it as `bellwether/sqlite`. */
export type * from './types.ts';
