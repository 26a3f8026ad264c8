import { cpSync, existsSync, renameSync, symlinkSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { installCommit, installPackage } from '@bellwether/testbed';
import type { Settings } from './settings.ts';

export type Release = 'earlier' | 'tested';

export const inCheckout = (path: string): string =>
  fileURLToPath(new URL(`../../../${path}`, import.meta.url));

export const PM2_PROGRAM = inCheckout('interop/pm2/node_modules/pm2/bin/pm2');

export const whyNoPm2 = (): string | undefined =>
  existsSync(PM2_PROGRAM) ? undefined : 'pm2 is not installed (npm install --prefix interop/pm2)';

/** @param source a project that has the package installed, or a commit; by default the checkout */
function findPackage(source: string | undefined): string {
  if (source !== undefined && existsSync(source)) return resolve(source, 'node_modules/bellwether');
  const { program } = source === undefined ? installPackage() : installCommit(source);
  return dirname(dirname(program));
}

/** The application's release folders, and the link `current` through which replicas start. */
export class Releases {
  readonly script: string;
  current: Release;
  readonly #directory: string;

  constructor(directory: string, options: Settings) {
    this.#directory = directory;
    this.script = join(directory, 'current', 'app.mjs');
    const { from, hasDisks } = options;
    this.#install('tested', findPackage(options.package));
    const earlier = from === undefined ? undefined : findPackage(from);
    if (earlier !== undefined) this.#install('earlier', earlier);
    this.current = earlier === undefined ? 'tested' : 'earlier';
    this.switchTo(this.current);
    const earlierShop = earlier && join(earlier, '../../examples/shop');
    if (!hasDisks || (earlierShop !== undefined && !existsSync(earlierShop))) return;
    this.addShop();
    if (earlierShop !== undefined) this.addShop('earlier', earlierShop);
  }

  /** Replicas of that release that start from here on also run examples/shop. */
  addShop(release: Release = 'tested', shop = inCheckout('examples/shop')): void {
    const folder = join(this.#directory, 'releases', release);
    if (existsSync(join(folder, 'shop'))) return;
    cpSync(join(shop, 'dist'), join(folder, 'shop'), { recursive: true });
    cpSync(join(shop, 'package.json'), join(folder, 'shop', 'package.json'));
  }

  switchTo(release: Release): void {
    this.current = release;
    symlinkSync(join('releases', release), join(this.#directory, 'next'));
    renameSync(join(this.#directory, 'next'), join(this.#directory, 'current'));
  }

  /** Copies the package, so that a build during the run does not change it. */
  #install(release: Release, source: string): void {
    const folder = join(this.#directory, 'releases', release);
    const modules = join(folder, 'node_modules');
    cpSync(source, join(modules, 'bellwether'), {
      recursive: true,
      verbatimSymlinks: true,
    });
    symlinkSync(inCheckout('node_modules/fastify'), join(modules, 'fastify'));
    cpSync(inCheckout('chaos/replica-app.mjs'), join(folder, 'app.mjs'));
  }
}
