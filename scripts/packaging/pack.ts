import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { TestProject } from 'vitest/node';
import { output, ROOT } from './manifests.ts';

declare module 'vitest' {
  interface ProvidedContext {
    /** The directory of the tarballs, and of the installations that the test files share. */
    readonly prepared: string;
  }
}

/** The global setup of `npm run proof -- packages`. See also prepared.ts. */
export async function setup(project: TestProject): Promise<() => void> {
  const directory = mkdtempSync(join(tmpdir(), 'bellwether-prepared-'));
  await output('npm', ['pack', '-w=bellwether', '--pack-destination', directory], ROOT);
  project.provide('prepared', directory);
  return () => rmSync(directory, { recursive: true });
}
