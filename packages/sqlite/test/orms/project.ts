import { existsSync } from 'node:fs';

/** The programs that use packages too large for the root's dependencies. */
export const PROJECT = new URL('../../../../interop/orms/', import.meta.url);

export const whyNotInstalled = existsSync(new URL('node_modules', PROJECT))
  ? undefined
  : 'run npm install --prefix interop/orms';
