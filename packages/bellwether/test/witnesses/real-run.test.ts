import { writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { PostgresServer, titled, whyNoPostgres } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { blockOf } from '../docs/blocks.ts';
import { Supervisors, WAIT, WHY_NO_RUN } from '../run/supervisors.ts';
import { scratchDirectory } from '../support/scratch.ts';

const WHY_NOT = WHY_NO_RUN ?? whyNoPostgres();
const ENTRY = new URL('../../dist/index.js', import.meta.url).href;

it.skipIf(WHY_NOT)(
  titled("two supervisors fail over with the guide's module", WHY_NOT),
  async () => {
    const server = await PostgresServer.start();
    onTestFinished(() => server.destroy());
    const file = join(scratchDirectory(), 'witness.mjs');
    const source = blockOf('docs/guides/run.md', 'import { postgresWitness }')
      .replace("'bellwether'", JSON.stringify(ENTRY))
      .replace("'pg'", JSON.stringify(createRequire(import.meta.url).resolve('pg')));
    writeFileSync(file, source);
    const { user, host, port, database } = server.login;
    const group = await Supervisors.create({
      count: 2,
      flags: ['--witness-module', file],
      environment: { BELLWETHER_WITNESS_URL: `postgres://${user}@${host}:${port}/${database}` },
    });
    onTestFinished(() => group.destroy());
    const { active, standby } = await (await group.start()).roles();
    await expect.poll(() => standby.metric('app_failures_tolerated'), WAIT).toBe(1);
    await active.kill();
    expect((await standby.instance()).replica).toBe(standby.name);
  },
);
