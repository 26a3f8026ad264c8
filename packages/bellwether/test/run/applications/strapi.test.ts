import { symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { installFromNpm } from '@bellwether/testbed';
import type { Address, Client, Installation } from './application.ts';
import { call, callForJson, type Fields, form, json } from './http.ts';
import { copyProject } from './projects.ts';
import { describeApplication } from './suite.ts';

const VERSION = '5.61.0';
const NODE_VERSION = '26.15.1';
const PACKAGES = { '@strapi/strapi': VERSION, 'better-sqlite3': '13.2.0' };
const MANIFEST = { name: 'notes', dependencies: PACKAGES, strapi: { telemetryDisabled: true } };
const ADMIN = { firstname: 'Ada', email: 'ada@example.com', password: 'Unchanged-1' };
const PAGE_SIZE = 500;

interface Note {
  readonly key: string;
  readonly value: string;
}

async function install(): Promise<Installation> {
  const { node, modules } = await installFromNpm('strapi', NODE_VERSION, PACKAGES);
  const strapi = join(modules, '@strapi/strapi/bin/strapi.js');
  const variables = ['NODE_ENV=production', 'STRAPI_TELEMETRY_DISABLED=true'];
  return {
    version: VERSION,
    deploy(directory) {
      copyProject('strapi', directory);
      writeFileSync(join(directory, 'package.json'), JSON.stringify(MANIFEST));
      symlinkSync(modules, join(directory, 'node_modules'));
    },
    commandFor({ host, port }) {
      return ['env', ...variables, `HOST=${host}`, `PORT=${port}`, node, strapi, 'start'];
    },
  };
}

const bearer = (token: string): Fields => ({ authorization: `Bearer ${token}` });

/** The token is in the database, so every later request also shows that it was kept. */
async function createToken(address: Address): Promise<string> {
  const post = async (path: string, body: object, headers?: Fields) =>
    (await callForJson<{ data: Fields }>(address, path, json(body, headers))).data;
  const { token } = await post('/admin/register-admin', ADMIN);
  const wish = { name: 'proof', description: '', type: 'full-access', lifespan: null };
  return (await post('/admin/api-tokens', wish, bearer(token!)))['accessKey']!;
}

async function setUp(address: Address): Promise<Client> {
  const headers = bearer(await createToken(address));
  return {
    async write(via, key, value) {
      await call(via, '/api/notes', json({ data: { key, value } }, headers));
    },
    async readAll(via) {
      const notes: Note[] = [];
      for (;;) {
        const page = `pagination[start]=${notes.length}&pagination[limit]=${PAGE_SIZE}`;
        const path = `/api/notes?sort=id&${page}`;
        const { data } = await callForJson<{ data: Note[] }>(via, path, { headers });
        notes.push(...data);
        if (data.length < PAGE_SIZE) return new Map(notes.map(({ key, value }) => [key, value]));
      }
    },
    async upload(via, key, bytes) {
      const body = form('files', `${key}.bin`, bytes);
      const [file] = await callForJson<[{ id: number }]>(via, '/api/upload', { body, headers });
      return `${file.id}`;
    },
    // The row is in one folder, and the file in the other.
    async download(via, id) {
      const file = await callForJson<{ url: string }>(via, `/api/upload/files/${id}`, { headers });
      return call(via, file.url);
    },
  };
}

describeApplication({
  name: 'Strapi',
  folders: ['.tmp', 'public/uploads'],
  readyPath: '/_health',
  databases: ['data.db'],
  install,
  setUp,
});
