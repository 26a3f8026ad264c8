import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { installOnce, runIn } from '@bellwether/testbed';
import type { Application, Client, Installation } from './application.ts';
import { call, callForJson, form, json } from './http.ts';
import { PYTHON } from './integrity.ts';
import { copyProject } from './projects.ts';
import { describeApplication } from './suite.ts';

const VERSION = '5.2.20';
const PACKAGES = [`django==${VERSION}`, 'gunicorn==27.0.1'];
const SETTINGS = ['env', 'DJANGO_SETTINGS_MODULE=notes.settings'] as const;

async function install(): Promise<Installation> {
  const root = await installOnce('django', PACKAGES, async (directory) => {
    await runIn(directory, [PYTHON, '-m', 'venv', 'venv']);
    await runIn(directory, ['venv/bin/pip', 'install', ...PACKAGES]);
    await runIn(directory, ['venv/bin/django-admin', 'startproject', 'website']);
  });
  const bin = join(root, 'venv/bin');
  return {
    version: VERSION,
    deploy(directory) {
      cpSync(join(root, 'website'), directory, { recursive: true });
      copyProject('django', directory);
    },
    preparation: [...SETTINGS, join(bin, 'python'), 'manage.py', 'migrate', '--run-syncdb'],
    // Several processes write to the one database.
    commandFor({ host, port }) {
      const flags = ['--workers=2', `--bind=${host}:${port}`];
      return [...SETTINGS, join(bin, 'gunicorn'), ...flags, 'website.wsgi'];
    },
  };
}

const client: Client = {
  async write(via, key, value) {
    await call(via, '/notes', json({ key, value }));
  },
  async readAll(via) {
    return new Map(Object.entries(await callForJson<Record<string, string>>(via, '/notes')));
  },
  async upload(via, key, bytes) {
    return (await call(via, '/attachments', { body: form('file', key, bytes) })).toString();
  },
  download: (via, id) => call(via, `/attachments/${id}`),
  async remove(via, keys, ids) {
    await call(via, '/removals', json({ keys, ids }));
  },
};

const django: Application = {
  name: 'Django',
  folders: ['data'],
  readyPath: '/healthz',
  databases: ['db.sqlite3'],
  install,
  setUp: async () => client,
};

const minutes = Number(process.env['ENDURE_MINUTES'] ?? 0);
describeApplication(django, minutes);
