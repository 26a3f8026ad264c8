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
  await built.write({ file, format, minify: true });
  expect(warnings).toEqual([]);
}

export async function bundleWithEsbuild(project: EmptyProject, bundle: Bundle): Promise<void> {
  const { entry, format, file } = bundle;
  const options = { entryPoints: [entry], outfile: file, format, platform: 'node' };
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
