/* Runs the documented Compose commands in a copy of the Compose files. No container is started. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { isInstalled, titled, whyNoCertificates, whyNoShell } from '@bellwether/testbed';
import { describe, expect, it } from 'vitest';
import { parse } from 'yaml';
import { scratchDirectory } from '../support/scratch.ts';
import { filesNamed, readBlocks, ROOT } from './blocks.ts';

const COMMAND = /\bdocker[ -]compose [a-z-]/g;
const read = (path: string): string => readFileSync(join(ROOT, path), 'utf8');

const FILES = filesNamed(/compose.*\.ya?ml$/);
const BLOCKS = readBlocks().filter(({ code }) => code.match(COMMAND));

/** A page's commands start at the root, and those in a Compose file's comment beside that file. */
const SCRIPTS = [
  ...BLOCKS.map(({ place, code }) => ({ place, code, start: '.' })),
  ...FILES.map((place) => {
    const code =
      read(place)
        .match(/(?<=^# {3}).*/gm)
        ?.join('\n') ?? '';
    return { place, code, start: dirname(place) };
  }),
];

/**
 * In place of a Compose command, this checks its flags, and prints the configuration of the named
 * services. It leaves out the command's own variables, as the user's next command would.
 */
const STUBS = `
  npm() { :; }
  kubectl() { :; }
  tar() { :; }
  docker() {
    [ "$1" = compose ] || return 0
    shift
    docker-compose "$@" --help >/dev/null
    file= services=
    if [ "$1" = -f ]; then file="-f $2"; shift 2; fi
    shift
    for word; do case $word in -*) ;; *) services="$services \${word%=*}" ;; esac; done
    env -i PATH="$PATH" HOME="$HOME" docker-compose $file config $services
    echo ---
  }
`;

function copyOfFiles(): string {
  const directory = scratchDirectory();
  for (const file of FILES) cpSync(join(ROOT, file), join(directory, file));
  return directory;
}

type Services = Record<string, { readonly environment?: Record<string, string> }>;

/** Returns the secrets that the script's commands give to the containers. */
function secretsOf({ code, start }: (typeof SCRIPTS)[number], copy: string): string[] {
  const env = { PATH: process.env['PATH'], HOME: copy };
  const options = { cwd: join(copy, start), env, encoding: 'utf8' } as const;
  const configurations = execFileSync('sh', ['-ec', STUBS + code], options).split('---\n');
  expect(configurations.pop()).toBe('');
  expect(configurations).toHaveLength(code.match(COMMAND)?.length ?? -1);
  const services = configurations.flatMap((text) =>
    Object.values((parse(text) as { services: Services }).services),
  );
  return [
    ...new Set(services.flatMap(({ environment }) => environment?.['BELLWETHER_SECRET'] ?? [])),
  ];
}

it('every Compose command of a page is in a block, where it is checked', () => {
  const onPages = filesNamed(/\.md$/).flatMap(
    (page) => read(page).match(COMMAND)?.fill(page) ?? [],
  );
  const inBlocks = BLOCKS.flatMap(({ page, code }) => code.match(COMMAND)!.fill(page));
  expect(onPages).toEqual(inBlocks);
  expect(FILES).toContain('examples/shop/compose.yaml');
});

const missing =
  whyNoShell() ??
  whyNoCertificates() ??
  (isInstalled('docker-compose')
    ? undefined
    : 'no docker-compose in the PATH (conda-forge has it)');

describe.skipIf(missing !== undefined)(titled('the Compose commands', missing), () => {
  it.for(SCRIPTS)('of $place work as typed, with a lasting secret of their own', (script) => {
    const copy = copyOfFiles();
    const secrets = secretsOf(script, copy);
    expect(secrets).toHaveLength(script.code.includes('_SECRET=') ? 1 : 0);
    expect(secretsOf(script, copy)).toEqual(secrets);
    for (const other of secretsOf(script, copyOfFiles())) expect(secrets).not.toContain(other);
  });
});
