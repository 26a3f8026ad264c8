import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Message } from '@bellwether/raft';
import { HAND_OVER_REASONS } from '../src/shared/failover/failover.ts';
import { ByteWriter } from '../src/shared/wire/bytes.ts';
import { FrameSplitter, writeFrame } from '../src/shared/wire/frame.ts';
import {
  commonVersion,
  PEER_PROTOCOL,
  type PeerProtocol,
  readAnswer,
  readHello,
  writeAccept,
  writeHello,
  writeRefusal,
} from '../src/shared/wire/handshake.ts';
import { readMessage, writeMessage } from '../src/shared/wire/message-codec.ts';
import type { PeerMessage } from '../src/shared/wire/peer-message.ts';
import { vitals } from './detection/vitals.ts';

const count = fc.nat({ max: Number.MAX_SAFE_INTEGER });
const bytes = fc.uint8Array({ maxLength: 200 });
const ids = { from: fc.constant(1), to: fc.constant(2) };
const envelope = { ...ids, term: count };
const membership = fc.constant({ voters: [1, 2, 3], votersOutgoing: [1, 2], learners: [9] });

const appendEntries: fc.Arbitrary<Message> = fc
  .record({
    term: count,
    prevIndex: fc.nat({ max: 2 ** 40 }),
    prevTerm: count,
    commit: count,
    items: fc.array(
      fc.record({
        kind: fc.constantFrom('command', 'noop', 'membership'),
        term: count,
        data: bytes,
      }),
    ),
  })
  .map(({ items, ...rest }) => ({
    type: 'AppendEntries',
    from: 1,
    to: 2,
    ...rest,
    entries: items.map((item, i) => ({ index: rest.prevIndex + 1 + i, ...item })),
  }));

const type = <T extends PeerMessage['type']>(name: T): fc.Arbitrary<T> => fc.constant(name);

const timeMs = fc.option(fc.double({ min: 1, max: 1e12, noNaN: true }), { nil: undefined });

/** The messages of older releases are shorter by this many bytes. */
const NEWER_BYTES: Partial<Record<PeerMessage['type'], readonly number[]>> = {
  Vitals: [16, 24],
  Heartbeat: [8],
  HeartbeatResponse: [8],
  HandOver: [1],
};

const message: fc.Arbitrary<PeerMessage> = fc.oneof(
  appendEntries,
  fc.record({
    type: type('RequestPreVote'),
    ...envelope,
    lastIndex: count,
    lastTerm: count,
    askedTick: count,
  }),
  fc.record({
    type: type('RequestPreVoteResponse'),
    ...envelope,
    granted: fc.boolean(),
    askedTick: count,
  }),
  fc.record({
    type: type('RequestVote'),
    ...envelope,
    lastIndex: count,
    lastTerm: count,
    isTransfer: fc.boolean(),
  }),
  fc.record({ type: type('RequestVoteResponse'), ...envelope, granted: fc.boolean() }),
  fc.record({
    type: type('AppendEntriesResponse'),
    ...envelope,
    accepted: fc.boolean(),
    index: count,
    hintIndex: count,
    hintTerm: count,
    commitsItself: fc.boolean(),
  }),
  fc.record({
    type: type('Heartbeat'),
    ...envelope,
    commit: count,
    round: count,
    leaseAskedMs: timeMs,
  }),
  fc.record({ type: type('HeartbeatResponse'), ...envelope, round: count, leaseEndMs: timeMs }),
  fc.record({ type: type('CommitNotice'), ...envelope, commit: count, flushed: count }),
  fc.record({
    type: type('InstallSnapshot'),
    ...envelope,
    snapshot: fc.record({ index: count, term: count, membership }),
  }),
  fc.record({
    type: type('HandOver'),
    ...envelope,
    successor: fc.nat(0xffff_ffff),
    reason: fc.constantFrom(undefined, ...HAND_OVER_REASONS),
    lastIndex: count,
    lastTerm: count,
  }),
  fc.record({
    type: type('ReadIndexRequest'),
    ...envelope,
    requestId: count,
    basis: fc.constantFrom('quorum' as const, 'lease' as const),
  }),
  fc.record({ type: type('ReadIndexResponse'), ...envelope, requestId: count, index: count }),
  fc.record({ type: type('ForwardCommands'), ...envelope, seenIndex: count, batch: bytes }),
  fc.record({ type: type('ServiceMessage'), ...ids, bytes }),
  fc.record({
    type: type('Vitals'),
    ...ids,
    vitals: fc.record({
      role: fc.constantFrom('follower', 'preCandidate', 'candidate', 'leader'),
      term: count,
      commit: count,
      usualFlushMs: count,
      fastestFlushMs: count,
      loadBytes: count,
      loopDelayMs: count,
      flushAgeMs: count,
      flushPendingMs: count,
      serviceAgeMs: count,
      servicePendingMs: count,
    }),
  }),
);

function encode(value: PeerMessage): Uint8Array {
  const writer = new ByteWriter();
  writeMessage(writer, value);
  return writer.view().slice();
}

function framesOf(...values: PeerMessage[]): Uint8Array {
  const writer = new ByteWriter();
  for (const value of values) writeFrame(writer, (body) => writeMessage(body, value));
  return writer.view().slice();
}

describe('messages between peers', () => {
  it('of a release in which only leaders commit promise nothing more', () => {
    const route = { from: 1, to: 2, term: 3 };
    const notice = { type: 'CommitNotice', ...route, commit: 4, flushed: 5 } as const;
    expect(readMessage(encode(notice).subarray(0, -8), 1, 2)).toEqual({ ...notice, flushed: 0 });
    const fields = { accepted: true, index: 4, hintIndex: 0, hintTerm: 0, commitsItself: true };
    const answer = { type: 'AppendEntriesResponse', ...route, ...fields } as const;
    expect(readMessage(encode(answer).subarray(0, -1), 1, 2)).toEqual({
      ...answer,
      commitsItself: false,
    });
  });

  it('of a release that reports no flush times are read without them', () => {
    const sent = { type: 'Vitals', from: 1, to: 2, vitals: vitals({}), timeMs: 7 } as const;
    expect(readMessage(encode(sent).subarray(0, -34), 1, 2)).toEqual(sent);
  });

  it('of a release whose pre-votes carry no tick are read without one', () => {
    const route = { from: 1, to: 2, term: 17 };
    for (const sent of [
      { type: 'RequestPreVote', ...route, lastIndex: 3, lastTerm: 1 },
      { type: 'RequestPreVoteResponse', ...route, granted: true },
    ] as const) {
      expect(readMessage(encode({ ...sent, askedTick: 5 }).subarray(0, -8), 1, 2)).toEqual(sent);
    }
  });

  it("carry a leader's deafness, which older releases omit", () => {
    const sent = { type: 'Vitals', from: 1, to: 2, vitals: vitals({ deafMs: 80 }) } as const;
    expect(readMessage(encode(sent), 1, 2)).toMatchObject(sent);
    expect(readMessage(encode(sent).subarray(0, -10), 1, 2)).not.toHaveProperty('vitals.deafMs');
  });

  it('carry leases, and say that their sender grants them', () => {
    const about = { from: 1, to: 2, key: 2 ** 50, sentMs: 12.5 };
    for (const sent of [
      { type: 'LeaseRenewal', ...about, durationMs: 1_100, voters: '1,2,3;' },
      { type: 'LeaseGrant', ...about, term: 4, isLeader: true },
      { type: 'LeaseQuery', ...about },
      { type: 'LeaseReport', ...about, term: 4, silentMs: 1_200.25 },
    ] as const) {
      expect(readMessage(encode(sent), 1, 2)).toEqual(sent);
    }
    const frame = encode({
      type: 'Vitals',
      from: 1,
      to: 2,
      vitals: vitals({}),
      grantsLeases: true,
    });
    expect(readMessage(frame, 1, 2)).toHaveProperty('grantsLeases', true);
    expect(readMessage(frame.subarray(0, -1), 1, 2)).not.toHaveProperty('grantsLeases');
  });

  it.each([true, false])("carry the flags of a node's witness (%s)", (flag) => {
    const witness = { isReady: flag, hasLeader: !flag, isFenced: flag };
    const frame = encode({ type: 'Vitals', from: 1, to: 2, vitals: vitals({}), witness });
    expect(readMessage(Buffer.concat([frame, Uint8Array.of(255)]), 1, 2)).toMatchObject({
      witness,
    });
  });

  it("carry a node's standing, with the figures that it knows", () => {
    const links = new Map([
      [2, { lowMs: 0.125, usualMs: 0.25 }],
      [3, undefined],
    ]);
    const standing = { flush: undefined, isIdle: true, links };
    const sent = { type: 'Vitals', from: 1, to: 2, vitals: vitals({}), standing } as const;
    expect(readMessage(encode(sent), 1, 2)).toHaveProperty('standing', standing);
  });

  it("carry a program's allowance for blocking, and its version", () => {
    const route = { from: 1, to: 2 };
    const beat = { type: 'Vitals', ...route, vitals: vitals({ blockMsMax: 5_000 }) } as const;
    expect(readMessage(encode(beat), 1, 2)).toMatchObject(beat);
    const released = { type: 'Zone', ...route, zone: 'a' } as const;
    const report = { ...released, stateMachineVersion: 3 };
    expect(readMessage(encode(report), 1, 2)).toEqual(report);
    expect(readMessage(encode(report).subarray(0, -4), 1, 2)).toEqual(released);
  });

  it('include a request for a snapshot', () => {
    const request = { type: 'SnapshotRequest', from: 1, to: 2, indexMin: 7, indexMax: 9 } as const;
    expect(readMessage(encode(request), 1, 2)).toEqual(request);
  });

  it('include a packet for a relay', () => {
    const packet = { type: 'Relayed', from: 1, to: 2, path: [1, 2, 3], bytes: Uint8Array.of(7) };
    expect(readMessage(encode(packet as PeerMessage), 1, 2)).toEqual(packet);
  });

  it.each(HAND_OVER_REASONS)('include a farewell with the reason %s', (reason) => {
    const farewell = { type: 'Farewell', from: 1, to: 2, reason } as const;
    expect(readMessage(encode(farewell), 1, 2)).toEqual(farewell);
  });

  it('are read as they were written', async () => {
    await fc.assert(
      fc.property(message, (value) => {
        expect(readMessage(encode(value), 1, 2)).toEqual(value);
      }),
    );
  });

  it('of older releases ask for no lease, and promise none', () => {
    const envelope = { from: 1, to: 2, term: 3, round: 4 };
    const beat = { type: 'Heartbeat', ...envelope, commit: 5 } as const;
    const response = { type: 'HeartbeatResponse', ...envelope } as const;
    const older = (sent: PeerMessage) => readMessage(encode(sent).subarray(0, -8), 1, 2);
    expect(older({ ...beat, leaseAskedMs: 7 })).toEqual(beat);
    expect(older({ ...response, leaseEndMs: 7 })).toEqual(response);
  });

  it('that are truncated are refused with a typed error', async () => {
    await fc.assert(
      fc.property(message, fc.nat(), (value, cut) => {
        const body = encode(value);
        const short = body.subarray(0, cut % body.length);
        fc.pre(NEWER_BYTES[value.type]?.includes(body.length - short.length) !== true);
        expect(() => readMessage(short, 1, 2)).toThrow(/frame|membership/i);
      }),
    );
  });

  it('with unknown trailing fields are read without them', async () => {
    await fc.assert(
      fc.property(message, fc.uint8Array({ minLength: 1, maxLength: 50 }), (value, more) => {
        // A later field of the vitals follows the flags of the witness, which are otherwise left out.
        const noWitness = new Uint8Array(value.type === 'Vitals' ? 1 : 0);
        const body = new Uint8Array(Buffer.concat([encode(value), noWitness, more]));
        expect(readMessage(body, 1, 2)).toEqual(value);
      }),
    );
  });

  it('of an unknown type are skipped', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 28, max: 255 }), bytes, (code, rest) => {
        expect(readMessage(Buffer.concat([Uint8Array.of(code), rest]), 1, 2)).toBeUndefined();
      }),
    );
  });

  it('with an entry of an unknown kind are refused, because it must not be skipped', () => {
    const entry = { index: 1, term: 1, kind: 'noop', data: new Uint8Array(0) } as const;
    const rest = { term: 1, prevIndex: 0, prevTerm: 0, commit: 0, entries: [entry] };
    const body = encode({ type: 'AppendEntries', from: 1, to: 2, ...rest });
    // type, term, prevIndex, prevTerm, commit, count; then the kind.
    body[1 + 4 * 8 + 4] = 9;
    expect(() => readMessage(body, 1, 2)).toThrow('unknown entry kind 9');
  });
});

describe('frames', () => {
  it('are reassembled however the stream is chunked', async () => {
    await fc.assert(
      fc.property(fc.array(message), fc.array(fc.integer({ min: 1, max: 50 })), (values, cuts) => {
        const stream = framesOf(...values);
        const found: PeerMessage[] = [];
        const splitter = new FrameSplitter((body) => found.push(readMessage(body, 1, 2)!));
        let at = 0;
        for (const cut of cuts) {
          if (at >= stream.length) break;
          splitter.push(stream.subarray(at, at + cut));
          at += cut;
        }
        if (at < stream.length) splitter.push(stream.subarray(at));
        expect(found.map(encode)).toEqual(values.map(encode));
      }),
    );
  });

  it('with any byte of the body or checksum changed are refused', () => {
    const stream = framesOf({ type: 'CommitNotice', from: 1, to: 2, term: 77, commit: 9 });
    for (let at = 4; at < stream.length; at++) {
      const changed = stream.slice();
      changed[at] = (changed[at] ?? 0) ^ 1;
      const splitter = new FrameSplitter(() => expect.unreachable());
      expect(() => splitter.push(changed)).toThrow(/checksum/);
    }
  });

  it('that claim to be longer than allowed are refused before they are read', () => {
    const splitter = new FrameSplitter(() => expect.unreachable());
    expect(() => splitter.push(new Uint8Array([0x7f, 0, 0, 0, 0, 0, 0, 0]))).toThrow(/too long/);
  });
});

describe('the handshake', () => {
  const hello = {
    protocol: PEER_PROTOCOL,
    clusterId: 'c',
    from: 2,
    to: 1,
    offer: undefined,
  };
  const written = (write: (writer: ByteWriter) => void): Uint8Array => {
    const writer = new ByteWriter();
    write(writer);
    return writer.view().slice();
  };

  it('carries both node IDs, the cluster and the purpose', () => {
    expect(readHello(written((w) => writeHello(w, hello)))).toEqual({ kind: 'hello', hello });
    const membership = { voters: [1, 2], votersOutgoing: [], learners: [] };
    const snapshot = { index: 9, term: 3, membership };
    const offer = { type: 'InstallSnapshot', from: 2, to: 1, term: 4, snapshot } as const;
    const withOffer = { ...hello, offer };
    expect(readHello(written((w) => writeHello(w, withOffer)))).toEqual({
      kind: 'hello',
      hello: withOffer,
    });
    const withRun = { ...hello, run: 'some-name 10.0.0.1:2888' };
    const greeting = readHello(written((w) => writeHello(w, withRun)));
    expect(greeting).toEqual({ kind: 'hello', hello: withRun });
  });

  it('refuses other protocols', () => {
    expect(() => readHello(new Uint8Array([1, 2, 3, 4, 5, 6]))).toThrow(/not a Bellwether peer/);
  });

  it('uses the newest common version, and skips unknown trailing fields', () => {
    const range = (oldest: number, version: number): PeerProtocol => ({ oldest, version });
    expect(commonVersion(range(3, 3), range(3, 4))).toBe(3);
    expect(commonVersion(range(3, 5), range(4, 4))).toBe(4);
    expect(commonVersion(range(3, 3), range(4, 4))).toBeUndefined();
    const newer = { ...hello, protocol: range(3, 7) };
    const body = Buffer.concat([written((w) => writeHello(w, newer)), Uint8Array.of(1, 2, 3)]);
    expect(readHello(body, range(2, 3))).toEqual({ kind: 'hello', hello: newer });
  });

  it.each([
    [{ version: 3, oldest: 3 }, { version: 9, oldest: 7 }, 'version 7 to 9', 'supports 3;'],
    [{ version: 9, oldest: 7 }, { version: 3, oldest: 3 }, 'version 3 ', 'supports 7 to 9;'],
  ])('refuses with a reason: %j is called by %j', (own, protocol, theirs, ours) => {
    // Arbitrary fields that such a release sends after its versions.
    const body = written((w) => writeHello(w, { ...hello, protocol })).subarray(0, 8);
    const greeting = readHello(body, own);
    if (greeting.kind === 'hello') return expect.unreachable();
    expect(greeting.reason).toContain(theirs);
    expect(greeting.reason).toContain(`but this node ${ours}`);
    const accept = written((w) => writeAccept(w, protocol));
    expect(() => readAnswer(accept, own)).toThrow(greeting.reason);
  });

  it('understands releases that did not send their oldest version', () => {
    const body = written((w) => writeHello(w, { ...hello, protocol: { version: 2, oldest: 0 } }));
    const greeting = readHello(body);
    expect(greeting).toMatchObject({ kind: 'otherVersion' });
    expect(greeting).toHaveProperty(
      'reason',
      expect.stringContaining('version 2 of the peer protocol'),
    );
  });

  it('carries the reason of a refusal back', () => {
    expect(readAnswer(written((w) => writeAccept(w, PEER_PROTOCOL)))).toEqual({});
    const own = { run: 'x :7', history: '{}' };
    expect(readAnswer(written((w) => writeAccept(w, PEER_PROTOCOL, own)))).toEqual(own);
    expect(() => readAnswer(written((w) => writeRefusal(w, 'other cluster')))).toThrow(
      'refused: other cluster',
    );
  });
});
