// The adapter declares Prisma's interface itself. This checks it against the generated client.
import type { Database } from '@bellwether/sqlite';
import { adapter } from '@bellwether/sqlite/prisma';
import { PrismaClient } from '@prisma/client';

export const clientOf = (db: Database) => new PrismaClient({ adapter: adapter(db) });
