import { join } from 'node:path';
import { installFromNpm } from '@bellwether/testbed';
import type { Client, Installation } from './application.ts';
import { call, callForJson, json } from './http.ts';
import { copyProject } from './projects.ts';
import { describeApplication } from './suite.ts';

const VERSION = '5.0.12';
const NODE_VERSION = '26.15.1';

interface FlowNode {
  readonly type: string;
  readonly label: string;
  readonly info: string;
}

async function install(): Promise<Installation> {
  const { node, modules } = await installFromNpm('node-red', NODE_VERSION, { 'node-red': VERSION });
  const command = [node, join(modules, 'node-red/red.js'), '--no-telemetry'] as const;
  return {
    version: VERSION,
    deploy: (directory) => copyProject('node-red', directory),
    // The flow stores and serves `/files/NAME`, with core nodes only.
    preparation: ['cp', 'files-flow.json', 'data/flows.json'],
    commandFor({ host, port }) {
      return [...command, '--userDir', 'data', '--port', `${port}`, '-D', `uiHost=${host}`];
    },
  };
}

/** A write is a deploy of a new tab, for which Node-RED replaces `flows.json` and its backup. */
const client: Client = {
  async write(via, key, value) {
    await call(via, '/flow', json({ label: key, info: value, nodes: [] }));
  },
  async readAll(via) {
    const nodes = await callForJson<FlowNode[]>(via, '/flows');
    return new Map(nodes.filter(({ type }) => type === 'tab').map((it) => [it.label, it.info]));
  },
  async upload(via, key, body) {
    const headers = { 'content-type': 'application/octet-stream' };
    await call(via, `/files/${key}`, { body, headers });
    return key;
  },
  download: (via, key) => call(via, `/files/${key}`),
};

describeApplication({
  name: 'Node-RED',
  folders: ['data'],
  // Node-RED listens before its flows run. This path belongs to the flow.
  readyPath: '/healthz',
  databases: [],
  install,
  setUp: async () => client,
});
