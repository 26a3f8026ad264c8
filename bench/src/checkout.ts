import { existsSync } from 'node:fs';
import { basename, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { UsageError } from './options.ts';

/** A built copy of the project, at some commit. */
export interface Checkout {
  /** What the tables call it. */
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

/** This checkout, and that of `--against` if there is one. */
export function checkoutsWith(against: string | undefined): Checkout[] {
  return [THIS_CHECKOUT, ...(against === undefined ? [] : [checkoutIn(against)])];
}

/** Throws with advice when it is missing. */
export function builtFile({ directory }: Checkout, path: string): string {
  const file = resolve(directory, path);
  if (existsSync(file)) return file;
  const advice = `run "node scripts/prepare.mjs --one-piece" in ${directory}`;
  throw new UsageError(`${file} is not there: ${advice}`);
}

/** A program of the benchmarks, which uses the libraries of the checkout that it lies in. */
export interface Build {
  readonly name: string;
  readonly script: string;
}

/** That of this checkout, and that of `--against` if there is one. */
export function buildsOf(program: string, against: string | undefined): Build[] {
  return checkoutsWith(against).map((checkout) => ({
    name: checkout.name,
    script: builtFile(checkout, `bench/dist/${program}`),
  }));
}
