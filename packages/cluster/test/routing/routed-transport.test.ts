import type { InstallSnapshot, NodeId } from '@bellwether/raft';
import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { ROUTING_LIMITS } from '../../src/consensus/routing/limits.ts';
import { decodePacket, decodeReport, encodePacket } from '../../src/consensus/routing/packets.ts';
import type { PeerMessage } from '../../src/shared/wire/peer-message.ts';
import { Mesh } from './mesh.ts';

const MIB = 1024 * 1024;

const stateOf = (mesh: Mesh, from: NodeId, to: NodeId): string => {
  const link = mesh.node(from).transport.linkTo(to);
  return link === undefined ? 'old' : [link.state, ...link.via].join(' ');
};

const bytesOf = (message: PeerMessage | undefined): Uint8Array =>
  message?.type === 'ServiceMessage' ? message.bytes : new Uint8Array(0);

/** Three nodes, of which 1 and 2 talk through 3. */
function relaying(): Mesh {
  const mesh = new Mesh(3);
  mesh.cut(1, 2);
  mesh.pass(200);
  for (const id of mesh.ids) mesh.node(id).events.length = 0;
  return mesh;
}

/** The link between 1 and 2 is silent for long enough to be probed, but not to be replaced. */
function stall(mesh: Mesh, thenMs: number): void {
  mesh.cut(1, 2);
  mesh.pass(130);
  mesh.heal(1, 2);
  mesh.pass(thenMs);
}

describe('a bad link', () => {
  it.each(['1>2', '2>1', 'both'])('is bypassed before a leader is suspected: %s', (cut) => {
    const mesh = new Mesh(3);
    mesh.pipe(1, 2).isCut = cut !== '2>1';
    mesh.pipe(2, 1).isCut = cut !== '1>2';
    expect(mesh.msUntil(() => stateOf(mesh, 1, 2) === 'relayed 3')).toBeLessThan(200);
    expect(stateOf(mesh, 2, 1)).toBe('relayed 3');
    mesh.node(1).send(2, Uint8Array.of(7));
    mesh.pass(10);
    expect(mesh.node(2).received).toEqual([
      { type: 'ServiceMessage', from: 1, to: 2, bytes: Uint8Array.of(7) },
    ]);
    expect(mesh.node(1).events).toEqual(['connected 2', 'connected 3', 'rerouted 2']);
    expect(mesh.node(1).log).toEqual(['the link to node 2 is bad: relaying through node 3']);
  });

  it('is bypassed if its connection is reset and cannot be opened again', () => {
    const mesh = new Mesh(3);
    mesh.close(1, 2);
    expect(mesh.msUntil(() => stateOf(mesh, 1, 2) === 'relayed 3')).toBeLessThan(200);
  });

  it.each([
    [120, 'relayed 3'],
    [1_020, 'direct'],
  ])('with two short stalls, %d ms apart, is then %s', (apartMs, state) => {
    const mesh = new Mesh(3);
    stall(mesh, apartMs);
    expect(stateOf(mesh, 1, 2)).toBe('direct');
    stall(mesh, 20);
    expect([stateOf(mesh, 1, 2), stateOf(mesh, 2, 1)]).toEqual([state, state]);
  });

  it('is bypassed as quickly if it fails right after a stall', () => {
    const mesh = new Mesh(3);
    mesh.hasBeats = (from) => from === 1;
    stall(mesh, 0);
    mesh.deliver();
    mesh.pipe(1, 2).isCut = true;
    expect(mesh.msUntil(() => stateOf(mesh, 2, 1) === 'relayed 3')).toBeLessThan(200);
  });

  it('is bypassed over several nodes', () => {
    const mesh = new Mesh(5);
    for (const a of mesh.ids) for (const b of mesh.ids) if (b > a + 1) mesh.cut(a, b);
    expect(mesh.msUntil(() => stateOf(mesh, 1, 5) === 'relayed 2 3 4')).toBeLessThan(1_000);
  });

  it('is used again after 5 s without a gap, and after twice as long if it fails again', () => {
    const mesh = relaying();
    const waitsMs = [1, 2, 3].map(() => {
      mesh.heal(1, 2);
      const waitMs = mesh.msUntil(() => stateOf(mesh, 1, 2) === 'direct');
      mesh.cut(1, 2);
      mesh.pass(1_000);
      return Math.round(waitMs / 1_000);
    });
    expect(waitsMs).toEqual([5, 10, 20]);
    expect(new Set(mesh.node(2).events)).toEqual(new Set(['rerouted 1']));
  });

  it('is used as soon as it connects if it has not failed since a restart', () => {
    const mesh = new Mesh(3);
    mesh.restart(2);
    mesh.pass(50);
    mesh.open(2, 3);
    expect(mesh.msUntil(() => stateOf(mesh, 1, 2) === 'relayed 3')).toBeGreaterThan(1_000);
    mesh.open(1, 2);
    mesh.deliver();
    expect([stateOf(mesh, 1, 2), stateOf(mesh, 2, 1)]).toEqual(['direct', 'direct']);
  });

  it.each([
    [4_000, []],
    [7_000, ['the link to node 2 is bad: relaying through node 3']],
  ])('to a new process that has not connected for %d ms logs %j', (afterMs, log) => {
    const mesh = new Mesh(3);
    mesh.restart(2);
    mesh.pass(50);
    mesh.open(2, 3);
    mesh.pass(afterMs);
    expect([stateOf(mesh, 1, 2), mesh.node(1).log]).toEqual(['relayed 3', log]);
  });

  it('is not used while it keeps stalling', () => {
    const mesh = relaying();
    for (let second = 0; second < 20; second += 1) {
      mesh.heal(1, 2);
      mesh.pass(800);
      mesh.cut(1, 2);
      mesh.pass(200);
    }
    expect(mesh.node(1).events).toEqual([]);
  });

  it.each(['freezes', 'dies'])('is used at once if it works and the relay %s', (fault) => {
    const mesh = relaying();
    mesh.heal(1, 2);
    mesh.pass(100);
    if (fault === 'dies') mesh.restart(3);
    else mesh.node(3).isPaused = true;
    expect(mesh.msUntil(() => stateOf(mesh, 1, 2) === 'direct')).toBeLessThan(200);
    expect(mesh.node(1).events).not.toContain('disconnected 2');
  });
});

describe('a silent peer', () => {
  it.each([60, 150, 400, 3_000])('is no reason to relay after a pause of %d ms', (pauseMs) => {
    const mesh = new Mesh(3);
    for (const id of [1, 2, 3, 1, 2, 3]) {
      mesh.node(id).isPaused = true;
      mesh.pass(pauseMs);
      mesh.node(id).isPaused = false;
      mesh.pass(70);
    }
    expect(mesh.ids.flatMap((id) => mesh.node(id).events)).toHaveLength(6);
  });

  it('is reported as down', () => {
    const mesh = new Mesh(3);
    mesh.node(2).isPaused = true;
    expect(mesh.msUntil(() => stateOf(mesh, 1, 2) === 'down')).toBeLessThanOrEqual(1_000);
  });
});

describe('a relayed peer', () => {
  it('is disconnected as soon as it crashes', () => {
    const mesh = relaying();
    mesh.restart(2);
    mesh.deliver();
    expect(mesh.node(1).events).toEqual(['disconnected 2']);
  });

  it('gets nothing that was sent to its earlier process', () => {
    const mesh = relaying();
    mesh.pipe(1, 3).isCut = true;
    mesh.node(1).send(2, Uint8Array.of(1));
    const restarted = mesh.restart(2);
    mesh.open(2, 3);
    mesh.heal(1, 3);
    mesh.msUntil(() => restarted.transport.isConnected(1));
    mesh.node(1).send(2, Uint8Array.of(2));
    mesh.deliver();
    expect(restarted.received.map(bytesOf)).toEqual([Uint8Array.of(2)]);
    expect(mesh.node(1).events).toEqual(['disconnected 2', 'connected 2']);
  });

  it('gets a message of many packets whole', () => {
    const mesh = relaying();
    const bytes = Uint8Array.from({ length: MIB }, (_, at) => at % 251);
    mesh.node(1).send(2, bytes);
    mesh.deliver();
    expect(Buffer.compare(bytesOf(mesh.node(2).received[0]), bytes)).toBe(0);
    expect(mesh.node(1).transport.queuedBytes(2)).toBeLessThan(ROUTING_LIMITS.acknowledgeBytes);
  });

  it("that reads nothing fills only a part of the relay's queue", () => {
    const mesh = relaying();
    const { relayQueueBytesMax, packetBytesMax } = ROUTING_LIMITS;
    mesh.node(2).isPaused = true;
    for (let sent = 0; sent < 80; sent += 1) {
      mesh.node(1).send(2, new Uint8Array(MIB).fill(sent));
      mesh.deliver();
    }
    expect(mesh.queuedBytes(3, 2)).toBeLessThan(relayQueueBytesMax + 2 * packetBytesMax);
    mesh.node(2).isPaused = false;
    mesh.pass(300);
    const firstBytes = mesh.node(2).received.map((message) => bytesOf(message)[0]);
    expect(firstBytes).toEqual(Array.from({ length: 47 }, (_, at) => at));
    expect(mesh.node(1).events).toEqual(['rerouted 2']);
  });
});

describe('a relayed snapshot', () => {
  const membership = { voters: [1, 2, 3], votersOutgoing: [], learners: [] };
  const snapshot = { index: 9, term: 1, membership };
  const offer: InstallSnapshot = { type: 'InstallSnapshot', from: 1, to: 2, term: 1, snapshot };

  function sendSnapshot(mesh: Mesh, write: () => void = () => undefined) {
    const seen = { read: 0, written: 0, steps: [] as string[] };
    mesh.node(2).onSnapshot = () => ({
      write: (chunk) => {
        write();
        seen.written += chunk.length / MIB;
      },
      commit: (onDone) => onDone(void seen.steps.push('committed')),
      abort: () => seen.steps.push('aborted'),
    });
    const source = {
      metadata: snapshot,
      readChunk: () => ((seen.read += 0.25) > 8 ? undefined : new Uint8Array(MIB / 4)),
      close: () => seen.steps.push('closed'),
    };
    mesh.node(1).transport.streamSnapshot(offer, source, (outcome) => seen.steps.push(outcome));
    return seen;
  }

  it('is installed, and read no faster than it arrives', () => {
    const mesh = relaying();
    let aheadMib = 0;
    const seen = sendSnapshot(mesh, () => {
      aheadMib = Math.max(aheadMib, seen.read - seen.written);
    });
    mesh.deliver();
    expect(seen).toMatchObject({ written: 8, steps: ['committed', 'closed', 'installed'] });
    expect(aheadMib).toBeLessThan(2);
  });

  it('fails if the receiver cannot write it, and the route stays', () => {
    const mesh = relaying();
    const seen = sendSnapshot(mesh, () => {
      throw new Error('no space');
    });
    mesh.pass(500);
    expect(seen.steps).toEqual(['aborted', 'closed', 'failed']);
    expect(mesh.node(1).events).toEqual([]);
  });

  it('fails at both ends if the relay dies', () => {
    const mesh = relaying();
    const seen = sendSnapshot(mesh, () => mesh.time.later(() => mesh.restart(3)));
    mesh.deliver();
    expect(seen.steps.toSorted()).toEqual(['aborted', 'closed', 'failed']);
  });
});

describe('nothing is relayed', () => {
  it.each<[string, (mesh: Mesh) => void]>([
    ['while any member runs an older release', (mesh) => (mesh.node(4).isOld = true)],
    ['to a peer whose handshake was refused', (mesh) => mesh.node(2).refused.add(1)],
    ['to a peer with another history', (mesh) => mesh.restart(2, 'another')],
    [
      'from an encrypted connection to one in plaintext',
      (mesh) => [3, 4].forEach((relay) => mesh.node(relay).inClear.push(2)),
    ],
  ])('%s', (_, prepare) => {
    const mesh = new Mesh(4, prepare);
    mesh.cut(1, 2);
    mesh.pass(3_000);
    expect([stateOf(mesh, 1, 2), stateOf(mesh, 2, 1)]).toEqual(['down', 'down']);
  });

  it('until the last older member is upgraded', () => {
    const mesh = new Mesh(4, (it) => (it.node(4).isOld = true));
    mesh.cut(1, 2);
    expect(stateOf(mesh, 1, 4)).toBe('old');
    mesh.restart(4);
    mesh.pass(3_000);
    expect(stateOf(mesh, 1, 2)).toBe('down');
    for (const id of [1, 2, 3]) mesh.open(id, 4);
    expect(mesh.msUntil(() => stateOf(mesh, 1, 2).startsWith('relayed'))).toBeLessThan(500);
  });
});

describe('a relay that gets a packet from node 1', () => {
  it.each([
    ['passes it on', [1, 3, 2], 1],
    ['drops it if its sender is not the node before it', [4, 3, 2], 0],
    ['drops it if its path has a loop', [1, 3, 2, 1], 0],
    ['drops it if the next node is no member', [1, 3, 9], 0],
  ])('%s', (_, path, count) => {
    const mesh = new Mesh(4);
    const probe = { kind: 'probe', originRun: 1, targetRun: 0, round: 0, history: '' } as const;
    mesh.pipe(3, 9).isOpen = true;
    const bytes = encodePacket(probe);
    mesh.node(3).inner.onMessage({ type: 'Relayed', from: 1, to: 3, path, bytes });
    expect([...mesh.pipe(3, 2).frames, ...mesh.pipe(3, 9).frames]).toHaveLength(count);
  });
});

it('reads arbitrary bytes as a packet or report, or throws PEER_PROTOCOL', async () => {
  await fc.assert(
    fc.property(fc.uint8Array({ maxLength: 120, max: 4 }), (bytes) => {
      for (const decode of [decodePacket, decodeReport]) {
        try {
          decode(bytes);
        } catch (error) {
          expect(error).toMatchObject({ code: 'PEER_PROTOCOL' });
        }
      }
    }),
  );
});

it('delivers a gapless sequence to senders that resend after each change of route', async () => {
  const id = fc.integer({ min: 1, max: 4 });
  const step = fc.record({
    act: fc.constantFrom('cut', 'cut', 'heal', 'close', 'open', 'pause', 'wait'),
    a: id,
    b: id,
    ms: fc.constantFrom(10, 50, 150, 170, 400, 5_200),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 10, maxLength: 30 }), (steps) => {
      const mesh = new Mesh(4);
      const [sender, receiver] = [mesh.node(1), mesh.node(2)];
      let count = 0;
      const send = (number: number): void => sender.send(2, Uint8Array.of(number));
      sender.onRoute = (peer) => {
        if (peer !== 2) return;
        for (let number = 0; number < count; number += 1) send(number);
      };
      for (const { act, a, b, ms } of steps) {
        if (act === 'pause') mesh.node(a).isPaused = true;
        else if (act === 'cut') mesh.pipe(a, b).isCut = true;
        else if (act !== 'wait' && a !== b) mesh[act](a, b);
        send(count++);
        mesh.pass(ms);
        mesh.node(a).isPaused = false;
      }
      for (const a of mesh.ids) for (const b of mesh.ids) mesh.heal(a, b);
      if (!mesh.pipe(1, 2).isOpen) mesh.open(1, 2);
      mesh.pass(1_000);
      let next = 0;
      for (const number of receiver.received.map((message) => bytesOf(message)[0]!)) {
        expect(number).toBeLessThanOrEqual(next);
        if (number === next) next += 1;
      }
      expect(next).toBe(count);
    }),
    { numRuns: 20 },
  );
});

describe('in a large cluster', () => {
  it('a node probes a paused peer less and less often', () => {
    const mesh = new Mesh(12);
    const probesIn = (ms: number): number => {
      const sent = vi.spyOn(mesh.node(1).transport, 'sendPacket');
      mesh.pass(ms);
      const { length } = sent.mock.calls;
      sent.mockRestore();
      return length;
    };
    mesh.node(2).isPaused = true;
    expect([probesIn(1_000), probesIn(1_600)]).toEqual([8, 4]);
  });

  it('a cut link is replaced as soon as in a small one', () => {
    const [small, large] = [3, 12].map((count) => {
      const mesh = new Mesh(count);
      mesh.cut(1, 2);
      return mesh.msUntil(() => mesh.node(1).transport.linkTo(2)?.state === 'relayed');
    });
    expect(large).toBe(small);
    expect(large).toBeLessThan(200);
  });
});
