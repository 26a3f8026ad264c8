import { cpSync } from 'node:fs';
import { join } from 'node:path';

/** Copies a project of `testdata`. */
export function copyProject(name: string, directory: string): void {
  cpSync(join(import.meta.dirname, 'testdata', name), directory, { recursive: true });
}
