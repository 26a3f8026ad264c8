/* The set-ups of docs/operating/run-deploy.md, as their tests read them. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { blockOf, ROOT } from '../docs/blocks.ts';

export const RUN_PAGE = 'docs/operating/run-deploy.md';

export const runUnit = (): string => blockOf(RUN_PAGE, '[Unit]');

export const runFile = (name: string): string =>
  readFileSync(join(ROOT, 'deploy/run', name), 'utf8');
