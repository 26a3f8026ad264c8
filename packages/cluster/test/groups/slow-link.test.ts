import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { readNotice } from '../../src/consensus/groups/notices.ts';
import { PieceJoiner } from '../../src/consensus/groups/paced-stream.ts';
import { TIMING } from '../../src/consensus/groups/warm-up/memory-node.ts';
import { MemoryTransport } from '../../src/consensus/groups/warm-up/memory-transport.ts';
import { VirtualTime } from '../../src/consensus/groups/warm-up/virtual-time.ts';
import { writeToConsensus } from '../../src/shared/channel/channel-frames.ts';
import {
  BATCH_ITEM_HEADER_BYTES,
  COMMAND_HEADER_BYTES,
  writeItemHeader,
} from '../../src/shared/command.ts';
import { Bundle } from '../../src/shared/groups/bundle.ts';
import { ByteWriter } from '../../src/shared/wire/bytes.ts';
import { writeMessage } from '../../src/shared/wire/message-codec.ts';
import type { PeerMessage } from '../../src/shared/wire/peer-message.ts';
import { hostOf } from './memory-hosts.ts';

const WRITE_BYTES = 4_000_000;
const BYTES_PER_MS = 5_000 / 8;

/** Three voters with one named group. All that one of them sends shares a queue at 5 Mbit/s. */
function cluster(slowRole: 'leader' | 'follower') {
  const time = new VirtualTime();
  const hosts = [1, 2, 3].map((id) => hostOf(id, time, [1, 2, 3]));
  const pass = (ticks: number): void => {
    for (let tick = 0; tick < ticks; tick += 1) {
      for (const { node, groups } of hosts) for (const part of [node.driver, groups]) part.tick();
      time.pass(TIMING.tickMs);
    }
  };
  for (const one of hosts)
    for (const other of hosts) if (one !== other) one.node.connect(other.node);
  pass(300);
  const slow = hosts.find(({ id, told }) => (told.leaderId === id) === (slowRole === 'leader'))!;
  const link = { freeMs: 0, delayMsMax: 0 };
  const send = Reflect.get(MemoryTransport.prototype, 'send');
  function delayed(this: MemoryTransport, message: PeerMessage): void {
    if (message.from !== slow.id) return send.call(this, message);
    const writer = new ByteWriter();
    writeMessage(writer, message);
    const copy = structuredClone(message);
    const nowMs = time.clock.nowMs();
    link.freeMs = Math.max(link.freeMs, nowMs) + writer.length / BYTES_PER_MS;
    link.delayMsMax = Math.max(link.delayMsMax, link.freeMs - nowMs);
    time.clock.after(link.freeMs - nowMs, () => {
      send.call(this, copy);
      this.flush();
    });
  }
  const spy = vi.spyOn(MemoryTransport.prototype, 'send').mockImplementation(delayed);
  onTestFinished(() => spy.mockRestore());
  const cores = hosts.map(({ groups }) => groups.host.groups.get(1)!.driver.core);
  /** Returns the time until every node has committed it. */
  const write = (meanwhile?: () => void): number => {
    const [startMs, { lastIndex }] = [time.clock.nowMs(), cores[0]!];
    const batch = new Uint8Array(BATCH_ITEM_HEADER_BYTES + COMMAND_HEADER_BYTES + WRITE_BYTES);
    const origin = { origin: slow.id, incarnation: slow.id };
    writeItemHeader(batch, 0, { ...origin, sequence: 1, payloadBytes: WRITE_BYTES });
    const orders = new Bundle((bytes) => slow.groups.take(bytes.slice()), Boolean);
    orders.add(1, writeToConsensus, { type: 'commands', batch });
    orders.flush();
    pass(100);
    meanwhile?.();
    const isDone = (): boolean => cores.every(({ commitIndex }) => commitIndex > lastIndex);
    for (let ticks = 0; ticks < 6_000 && !isDone(); ticks += 1) pass(1);
    return time.clock.nowMs() - startMs;
  };
  const terms = () => [...cores, ...hosts.map(({ node }) => node.driver.core)].map((it) => it.term);
  return { slow, link, write, terms };
}

describe("a group's large command on a slow link", () => {
  it.each([
    ['leader', 2],
    ['follower', 1],
  ] as const)('of its %s delays nothing else, and changes no leader', (role, copies) => {
    const { link, write, terms } = cluster(role);
    const before = terms();
    expect(write()).toBeLessThan((1.1 * copies * WRITE_BYTES) / BYTES_PER_MS);
    expect(link.delayMsMax).toBeLessThan(400);
    expect(terms()).toEqual(before);
  });

  it('is not queued again for each heartbeat while the leader probes', () => {
    const { slow, write } = cluster('leader');
    const { peers } = slow.groups.host.groups.get(1)!.driver.core.state.tracker;
    // As after a lost message. The command then leaves once more, as the probe.
    write(() => peers.forEach((peer) => peer.probeAgain()));
    for (const { outgoing } of slow.groups.host.peers.values())
      expect(outgoing.queuedBytes).toBeLessThan(1.1 * WRITE_BYTES);
  });
});

it('a peer of an older release gets no pieces', () => {
  const writer = new ByteWriter();
  writer.u8(2);
  writer.u32(1);
  writer.f64(0);
  expect(readNotice(writer.view())).toMatchObject({ kind: 'open', takesPieces: false });
});

it('pieces of different bundles are never joined', () => {
  const joiner = new PieceJoiner();
  const add = (position: number, offset: number, byte: number) =>
    joiner.add({ position, offset, total: 2, bytes: Uint8Array.of(byte) });
  expect([add(0, 0, 1), add(3, 1, 4)]).toEqual([undefined, undefined]);
  expect([add(4, 0, 5), add(5, 1, 6)]).toEqual([undefined, Uint8Array.of(5, 6)]);
  expect(() => add(6, 2, 7)).toThrow('exceeds');
});
