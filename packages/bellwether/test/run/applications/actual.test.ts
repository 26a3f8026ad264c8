import { join } from 'node:path';
import { installFromNpm } from '@bellwether/testbed';
import { decodeMessages, encodeSyncRequest, type Message } from './actual-protocol.ts';
import type { Address, Client, Installation } from './application.ts';
import { call, callForJson, type Fields, json } from './http.ts';
import { describeApplication } from './suite.ts';

const VERSION = '27.1.0';
const NODE_VERSION = '26.15.1';
const PACKAGES = { '@actual-app/sync-server': VERSION, 'better-sqlite3': '13.2.0' };
/** Each has a database, which the server opens for every request. It creates one at the first. */
const BUDGETS = 8;
const WRITES_PER_NEW_BUDGET = 60;
const [FIRST_MS, NEVER_MS] = [Date.UTC(2026, 0), Date.UTC(9999, 0)];

const timestampOf = (ms: number): string => `${new Date(ms).toISOString()}-0000-0123456789abcdef`;

async function install(): Promise<Installation> {
  const { node, modules } = await installFromNpm('actual', NODE_VERSION, PACKAGES);
  const server = join(modules, '@actual-app/sync-server/build/bin/actual-server.js');
  return {
    version: VERSION,
    deploy() {},
    // It uses ./data if that exists.
    commandFor({ host, port }) {
      return ['env', `ACTUAL_HOSTNAME=${host}`, `ACTUAL_PORT=${port}`, node, server];
    },
  };
}

/** Stores a budget's file, and returns its group. */
async function uploadBudget(via: Address, login: Fields, id: string, body: Buffer) {
  const file = { 'x-actual-file-id': id, 'x-actual-name': id, 'x-actual-format': '2' };
  const headers = { ...login, ...file, 'content-type': 'application/encrypted-file' };
  const path = '/sync/upload-user-file';
  return (await callForJson<{ groupId: string }>(via, path, { body, headers })).groupId;
}

async function setUp(address: Address): Promise<Client> {
  const account = json({ password: 'unchanged' });
  const { data } = await callForJson<{ data: Fields }>(address, '/account/bootstrap', account);
  const login = { 'x-actual-token': data['token']! };
  const budgets: { fileId: string; groupId: string }[] = [];
  while (budgets.length < BUDGETS) {
    const fileId = `budget-${budgets.length}`;
    budgets.push({ fileId, groupId: await uploadBudget(address, login, fileId, Buffer.of(0)) });
  }
  const sync = (via: Address, budget: number, sinceMs: number, messages: readonly Message[]) => {
    const body = encodeSyncRequest({ ...budgets[budget]!, since: timestampOf(sinceMs), messages });
    const headers = { ...login, 'content-type': 'application/actual-sync' };
    return call(via, '/sync/sync', { body, headers });
  };
  let sent = 0;
  // It rises, so that databases are also created under Bellwether.
  const inUse = (): number => Math.min(BUDGETS, 1 + Math.floor(sent / WRITES_PER_NEW_BUDGET));
  return {
    async write(via, key, value) {
      sent += 1;
      const message = { timestamp: timestampOf(FIRST_MS + sent), content: `${key} ${value}` };
      await sync(via, sent % inUse(), NEVER_MS, [message]);
    },
    async readAll(via) {
      const messages: Message[] = [];
      for (let budget = 0; budget < inUse(); budget += 1)
        messages.push(...decodeMessages(await sync(via, budget, FIRST_MS, [])));
      return new Map(messages.map(({ content }) => content.split(' ') as [string, string]));
    },
    upload: (via, key, bytes) => uploadBudget(via, login, key, bytes).then(() => key),
    download: (via, key) =>
      call(via, '/sync/download-user-file', { headers: { ...login, 'x-actual-file-id': key } }),
  };
}

describeApplication({
  name: 'Actual',
  folders: ['data'],
  readyPath: '/health',
  databases: ['account.sqlite'],
  install,
  setUp,
});
