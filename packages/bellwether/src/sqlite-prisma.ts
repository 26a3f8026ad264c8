/** The Prisma driver adapter: the same as `@bellwether/sqlite/prisma`. */
export * from '#sqlite-prisma';
