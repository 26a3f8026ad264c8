import { once } from 'node:events';
import { type ClientRequest, type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import { SnapshotWriter, UNSAFE_ACL_ID, ZnodeRecord } from '@bellwether/zookeeper-files';
import { onTestFinished } from 'vitest';
import type { AdminConfig } from '../../src/node/node-config.ts';
import { TestServer, type TestSettings } from '../server/support/test-server.ts';

export const SAMPLE_ZXID = 0x7_0020_0000;

/** A snapshot with this many znodes besides the root, a thousand per parent. */
export function sampleBackup(znodes: number, dataBytes = 100): Buffer {
  const writer = new SnapshotWriter({ sessions: new Map(), acls: new Map() });
  const znode = new ZnodeRecord();
  const chunks: Uint8Array[] = [];
  writer.add(znode, UNSAFE_ACL_ID);
  znode.data = new Uint8Array(dataBytes).fill(0x78);
  znode.ctime = znode.mtime = 1_700_000_000_000;
  for (let at = 0; at < znodes; at++) {
    const isParent = at % 1_000 === 0;
    znode.path = `/p${Math.floor(at / 1_000)}${isParent ? '' : `/n${at}`}`;
    znode.cversion = isParent ? 1_000 : 0;
    znode.czxid = znode.mzxid = znode.pzxid = SAMPLE_ZXID - znodes + at;
    writer.add(znode, UNSAFE_ACL_ID);
    if (isParent) chunks.push(writer.take());
  }
  writer.end(SAMPLE_ZXID);
  return Buffer.concat([...chunks, writer.take()]);
}

/** A server in this process with its admin server, ended with the test. `url` is where its commands are. */
export async function startWithAdmin(
  admin: Partial<AdminConfig> = {},
  settings: TestSettings = {},
): Promise<{ server: TestServer; url: string }> {
  const place = { address: '127.0.0.1', port: 0, commandPath: '/commands' };
  const config: AdminConfig = { ...place, changes: 'local', ...admin };
  const server = await TestServer.start({ ...settings, admin: config });
  const http = server.admin(config);
  const { port } = await http.listen();
  onTestFinished(async () => {
    await http.close();
    await server.stop();
  });
  return { server, url: `http://127.0.0.1:${port}/commands` };
}

export interface Upload {
  /** The test writes the backup, at its own pace. */
  readonly body: ClientRequest;
  /** The fields of the answer, with its `status`; that is 0 when the connection broke. */
  readonly answer: Promise<Readonly<Record<string, unknown>>>;
}

export function beginRestore(url: string, query = '', more: object = {}): Upload {
  const headers = { Authorization: 'ip', ...more };
  const body = request(`${url}/restore?${query}`, { method: 'POST', headers });
  body.on('error', () => undefined);
  const answered = async (): Upload['answer'] => {
    const [response] = (await once(body, 'response')) as [IncomingMessage];
    return { status: response.statusCode, ...((await json(response)) as object) };
  };
  return { body, answer: answered().catch(() => ({ status: 0 })) };
}

export function postRestore(
  url: string,
  backup: Buffer,
  query = '',
  headers = {},
): Upload['answer'] {
  const { body, answer } = beginRestore(url, query, headers);
  body.end(backup);
  return answer;
}
