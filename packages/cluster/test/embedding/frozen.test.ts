import { fork, type ChildProcess } from 'node:child_process';
import { connect, createServer, type AddressInfo, type Socket } from 'node:net';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { findFreePorts, killNode } from '@bellwether/testbed';
import { expect, it, onTestFinished } from 'vitest';
import { Signal, temporaryDirectory } from '../support.ts';

interface Report {
  readonly kind: 'started' | 'leads' | 'answer';
  readonly term?: number;
  readonly number?: number;
  readonly value?: unknown;
  readonly code?: string;
}

type Answer = Pick<Report, 'value' | 'code'>;

/** A node in its own process, which can be frozen. */
class NodeProcess {
  readonly child: ChildProcess;
  isStarted = false;
  ledTerm = 0;
  readonly #answers = new Map<number, (answer: Answer) => void>();
  #asked = 0;

  constructor(options: object, onChange: () => void) {
    const program = fileURLToPath(new URL('./frozen-node.mjs', import.meta.url));
    this.child = fork(program, [JSON.stringify(options)]);
    onTestFinished(() => killNode(this.child));
    this.child.on('message', (told: Report) => {
      if (told.kind === 'started') this.isStarted = true;
      if (told.kind === 'leads') this.ledTerm = told.term ?? 0;
      if (told.kind === 'answer') this.#answers.get(told.number ?? 0)?.(told);
      onChange();
    });
  }

  /** If the node is frozen, the question waits in the pipe. */
  ask(question: string, argument?: unknown): Promise<Answer> {
    this.#asked += 1;
    const number = this.#asked;
    this.child.send({ question, number, argument });
    return new Promise((resolve) => this.#answers.set(number, resolve));
  }
}

/** A proxy that holds back all bytes while it is cut. */
async function cuttableProxy(port: number) {
  const sockets: Socket[] = [];
  const server = createServer((near) => {
    const far = connect(port, '127.0.0.1');
    for (const [from, to] of [
      [near, far],
      [far, near],
    ] as const) {
      sockets.push(from);
      from.on('data', (bytes) => to.write(bytes));
      from.on('close', () => to.destroy());
      from.on('error', () => to.destroy());
    }
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  onTestFinished(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  return {
    port: (server.address() as AddressInfo).port,
    cut: () => sockets.forEach((socket) => socket.pause()),
    heal: () => sockets.forEach((socket) => socket.resume()),
  };
}

/** Nodes 1 and 2, and the leader, node 3, whose connections all pass through proxies. */
async function fixture() {
  const directory = temporaryDirectory();
  const ports = await findFreePorts(3);
  // Node 1 never leads.
  const peers = ports.map((port, i) => ({ id: i + 1, host: '127.0.0.1', port, priority: i }));
  const proxies = await Promise.all(ports.slice(0, 2).map(cuttableProxy));
  const { until, changed } = new Signal();
  const start = (id: number): NodeProcess => {
    // The node with the highest id dials the others.
    const seen = peers.map((peer, i) => ({ ...peer, port: proxies[i]?.port ?? peer.port }));
    const options = { id, peers: id === 3 ? seen : peers, dataDir: join(directory, `${id}`) };
    return new NodeProcess(options, changed);
  };
  start(1);
  const leader = start(3);
  const other = start(2);
  await until(() => leader.ledTerm + other.ledTerm > 0 && other.isStarted);
  // Either may have won the first election.
  while (other.ledTerm > leader.ledTerm) await other.ask('transfer', 3);
  return {
    leader,
    other,
    cut: () => proxies.forEach((proxy) => proxy.cut()),
    heal: () => proxies.forEach((proxy) => proxy.heal()),
  };
}

it('a leader that was frozen serves no read from an expired lease, and writes nothing', async () => {
  const { leader, other, cut, heal } = await fixture();
  expect(await leader.ask('writeInTerm', 1)).toMatchObject({ value: 1 });
  expect(await other.ask('leaseRead')).toMatchObject({ value: 1 });
  expect(await leader.ask('leaseRead')).toMatchObject({ value: 1 });

  // It receives nothing meanwhile, so it can only rely on its clock.
  cut();
  leader.child.kill('SIGSTOP');
  const reads = Array.from({ length: 50 }, () => leader.ask('leaseRead'));
  const held = leader.ask('isHeld');
  const write = leader.ask('writeInTerm', 99);
  expect(await other.ask('write', 2)).toMatchObject({ value: 2 });
  leader.child.kill('SIGCONT');
  expect(await held).toMatchObject({ value: false });
  heal();
  for (const answer of await Promise.all(reads)) expect(answer).toMatchObject({ value: 2 });
  expect(await write).toMatchObject({ code: 'LEADERSHIP_LOST' });
  expect(await other.ask('leaseRead')).toMatchObject({ value: 2 });
});
