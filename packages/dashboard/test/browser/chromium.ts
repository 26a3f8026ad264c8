import { existsSync } from 'node:fs';
import { delimiter, join } from 'node:path';

const NAMES = ['chromium', 'chromium-browser', 'google-chrome'];
const onPath = (process.env['PATH'] ?? '')
  .split(delimiter)
  .flatMap((directory) => NAMES.map((name) => join(directory, name)));

/** The browser from CHROMIUM or on PATH; undefined if there is none. It is never downloaded. */
export const CHROMIUM = [process.env['CHROMIUM'] ?? '', ...onPath].find((path) => existsSync(path));

/** Keeps the browser from contacting anything but the test pages. */
export const FLAGS = [
  '--no-sandbox',
  '--no-first-run',
  '--disable-sync',
  '--disable-component-update',
  '--disable-background-networking',
];

export const NO_CHROMIUM =
  CHROMIUM === undefined ? 'no Chromium: apt-get install chromium, or set CHROMIUM' : undefined;
