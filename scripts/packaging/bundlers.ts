import { basename, dirname, join } from 'node:path';
import { rolldown } from 'rolldown';
import { expect } from 'vitest';
import { output } from './manifests.ts';
import type { EmptyProject } from './project.ts';

/** A minified bundle for Node.js. The bundlers get no other setting, and must not warn. */
export interface Bundle {
  /** Relative to the project. */
  readonly entry: string;
  readonly format: 'esm' | 'cjs';
  /** An absolute path. */
  readonly file: string;
  /** esbuild's own, which replace `module`. */
  readonly conditions?: readonly string[];
}

export async function bundleWithRolldown(project: EmptyProject, bundle: Bundle): Promise<void> {
  const { entry, format, file } = bundle;
  const warnings: string[] = [];
  const built = await rolldown({
    input: join(project.directory, entry),
    platform: 'node',
    checks: { pluginTimings: false },
    onLog: (_level, { message }) => void warnings.push(message),
  });
  const { output: chunks } = await built.write({ file, format, minify: true });
  // Rollup could not read these without a plugin.
  const commonJs = chunks[0].moduleIds.filter((id) => /node_modules.bellwether.*\.cjs$/.test(id));
  expect(commonJs).toEqual([]);
  expect(warnings).toEqual([]);
}

export async function bundleWithEsbuild(project: EmptyProject, bundle: Bundle): Promise<void> {
  const { entry, format, file, conditions } = bundle;
  const options = { entryPoints: [entry], outfile: file, format, platform: 'node', conditions };
  await expectSilence(
    project,
    `const options = { ...${JSON.stringify(options)}, bundle: true, minify: true };
    for (const { text } of require('esbuild').buildSync(options).warnings) console.log(text);`,
  );
}

export async function bundleWithWebpack(project: EmptyProject, bundle: Bundle): Promise<void> {
  const { entry, format, file } = bundle;
  const options = {
    mode: 'production',
    target: 'node',
    entry: `./${entry}`,
    experiments: { outputModule: format === 'esm' },
    output: { path: dirname(file), filename: basename(file), module: format === 'esm' },
  };
  await expectSilence(
    project,
    `require('webpack')(${JSON.stringify(options)}, (error, stats) => {
      if (error || stats.hasErrors() || stats.hasWarnings()) console.log(error ?? stats.toString());
    });`,
  );
}

async function expectSilence({ directory }: EmptyProject, program: string): Promise<void> {
  expect(await output(process.execPath, ['-e', program], directory)).toBe('');
}

/** The minified bundle of a program. */
export async function minified(project: EmptyProject, program: string): Promise<string> {
  project.write('entry.mjs', program);
  const built = await rolldown({
    input: join(project.directory, 'entry.mjs'),
    platform: 'node',
    logLevel: 'silent',
  });
  const { output: chunks } = await built.generate({ minify: true });
  return chunks.map((chunk) => ('code' in chunk ? chunk.code : '')).join('');
}

const CLIENT_BYTES_MAX = 100_000;

/** A bundle of `Client` is within its limit, and has no recipes. Takes the two entry points. */
export async function expectClientToBeSmall(
  project: EmptyProject,
  client: string,
  recipes: string,
): Promise<void> {
  const code = await minified(project, `export { Client } from '${client}';`);
  expect(await minified(project, `export * from '${recipes}';`)).toContain('fencingToken');
  expect(code).not.toContain('fencingToken');
  expect(Buffer.byteLength(code)).toBeLessThan(CLIENT_BYTES_MAX);
}
