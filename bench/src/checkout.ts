import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from './options.ts';

/** A built copy of the project, at some commit. */
export interface Checkout {
  /** The name in result tables. */
  readonly name: string;
  readonly directory: string;
}

const THIS_CHECKOUT: Checkout = {
  name: 'Bellwether',
  directory: fileURLToPath(new URL('../..', import.meta.url)),
};

export function checkoutIn(directory: string): Checkout {
  return { name: basename(resolve(directory)), directory };
}

/** This checkout, followed by the one named by `--against`, if any. */
export function checkoutsWith(against: string | undefined): Checkout[] {
  return [THIS_CHECKOUT, ...(against === undefined ? [] : [checkoutIn(against)])];
}

/** Throws with build instructions if the file is missing. */
export function builtFile({ directory }: Checkout, path: string): string {
  const file = resolve(directory, path);
  if (existsSync(file)) return file;
  const advice = `run "node scripts/prepare.mjs --one-piece" in ${directory}`;
  throw new UsageError(`${file} is missing: ${advice}`);
}

/** A benchmark program, which uses the libraries of its own checkout. */
export interface Build {
  readonly name: string;
  readonly script: string;
}

/** The program in this checkout, followed by the one in the `--against` checkout, if any. */
export function buildsOf(program: string, against: string | undefined): Build[] {
  return checkoutsWith(against).map((checkout) => ({
    name: checkout.name,
    script: builtFile(checkout, `bench/dist/${program}`),
  }));
}
