import { spawnSync } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { Replica, titled } from '@bellwether/testbed';
import { beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { temporaryDirectory } from '../node/support.ts';
import { PROJECT, whyNotInstalled } from './project.ts';

interface Tasks {
  putInTransactions(directory: string): { items: string[]; refusal: string };
  deleteAfterLoad(directory: string): number;
  burst(directory: string): number;
  compare(directory: string, format: string): Record<'ours' | 'theirs', Record<string, string>>;
}

function run(command: string) {
  // Generating needs no engine. Naming any file keeps Prisma from downloading one.
  const env = {
    ...process.env,
    CHECKPOINT_DISABLE: '1',
    PRISMA_SCHEMA_ENGINE_BINARY: process.execPath,
  };
  const { status, stdout, stderr } = spawnSync(process.execPath, command.split(' '), {
    cwd: PROJECT,
    env,
    encoding: 'utf8',
  });
  return status === 0 ? 'ok' : stdout + stderr;
}

function startProgram(): Replica<Tasks> {
  const command = [process.execPath, fileURLToPath(new URL('prisma.mjs', PROJECT))] as const;
  const program = new Replica<Tasks>(command, { name: 'prisma' });
  program.start();
  onTestFinished(() => program.kill());
  return program;
}

describe.skipIf(whyNotInstalled)(
  titled('the Prisma adapter', whyNotInstalled),
  { timeout: 60_000 },
  () => {
    beforeAll(() => expect(run('node_modules/prisma/build/index.js generate')).toBe('ok'), 60_000);

    it('has the type that PrismaClient takes', () => {
      const options =
        '--ignoreConfig --noEmit --strict --skipLibCheck --module nodenext --types node';
      expect(run(`../../node_modules/typescript/bin/tsc ${options} types.ts`)).toBe('ok');
    });

    it("lets a queue's put join its transaction", async () => {
      const { items, refusal } = await startProgram().ask(
        'putInTransactions',
        temporaryDirectory(),
      );
      expect(items).toEqual(['before', 'kept']);
      expect(refusal).toContain('is the database itself');
    });

    it('follows the dates of a dump that is loaded after its first query', async () => {
      expect(await startProgram().ask('deleteAfterLoad', temporaryDirectory())).toBe(10);
    });

    it('queues a burst of nested writes and transactions', async () => {
      expect(await startProgram().ask('burst', temporaryDirectory())).toBe(2100);
    });

    it.each(['iso8601', 'unixepoch-ms'])(
      "answers as Prisma's own on an imported file with %s dates",
      async (format) => {
        const { ours, theirs } = await startProgram().ask('compare', temporaryDirectory(), format);
        expect(ours).toEqual(theirs);
        expect(ours['byDate']).toBe('2');
        expect(ours['unique']).toContain('P2002');
      },
    );
  },
);
