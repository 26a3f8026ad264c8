import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import * as fc from 'fast-check';
import type { Entry, EntryKind } from '@bellwether/raft';
import { StorageError } from '@bellwether/storage';
import { assert } from '../src/shared/assert.ts';
import {
  readToConsensus,
  readToService,
  writeCommitted,
  writeToConsensus,
  writeToService,
} from '../src/shared/channel/channel-frames.ts';
import { PackedBatch } from '../src/shared/channel/committed-batch.ts';
import { ClusterError } from '../src/shared/errors.ts';
import { fatalMessage, type ToConsensus, type ToService } from '../src/shared/messages.ts';
import { withTraits } from '../src/shared/traits.ts';
import { ReusedInput } from '../src/shared/channel/reused-input.ts';
import { ByteWriter } from '../src/shared/wire/bytes.ts';
import { writeFrame } from '../src/shared/wire/frame.ts';

/** A short fingerprint, to compare long bodies quickly. */
const gist = (body: Uint8Array): string => `${body.length} bytes, crc ${crc32(body)}`;

const node = { nodeId: 1, incarnation: 1 };

function there(message: ToConsensus): ToConsensus {
  const writer = new ByteWriter();
  writeToConsensus(writer, message);
  return readToConsensus(writer.view().slice()) as ToConsensus;
}

function back(message: ToService): ToService {
  const writer = new ByteWriter();
  writeToService(writer, message);
  return readToService(writer.view().slice());
}

describe('the channel between the two processes of a node', () => {
  it('round-trips messages', () => {
    const batch = Uint8Array.of(1, 2, 3);
    expect(there({ type: 'commands', batch })).toEqual({ type: 'commands', batch });
    expect(there({ type: 'applied', index: 2 ** 40, buffers: [new ArrayBuffer(8)] })).toEqual({
      type: 'applied',
      index: 2 ** 40,
      buffers: [],
    });
    expect(there({ type: 'snapshotChunk', chunk: undefined })).toEqual({
      type: 'snapshotChunk',
      chunk: undefined,
    });
    expect(there({ type: 'stop' })).toEqual({ type: 'stop' });
  });

  it('carries read indexes and chunks of snapshots, both ways', () => {
    const [requestId, chunk] = [2 ** 40, Uint8Array.of(1, 2, 3)];
    const asked: ToConsensus[] = [
      { type: 'readIndex', requestId, basis: 'lease' },
      { type: 'readIndex', requestId, basis: 'quorum' },
      { type: 'snapshotChunk', chunk },
    ];
    const told: ToService[] = [
      { type: 'readIndex', requestId, index: 2 ** 41 },
      { type: 'restoreChunk', chunk },
    ];
    expect(asked.map(there)).toEqual(asked);
    expect(told.map(back)).toEqual(told);
  });

  it.each(['follower', 'preCandidate', 'candidate', 'leader'] as const)(
    'reports the leader to a %s',
    (role) => {
      const leadership = { role, term: 2 ** 40, leaderId: 0xffff_ffff, isServing: true };
      const message = { type: 'leadership', leadership } as const;
      expect(back(message)).toEqual(message);
    },
  );

  it('carries errors with their classes, codes and causes', () => {
    const cause = Object.assign(new RangeError('no room'), { code: 'ENOSPC', syscall: 'write' });
    const inLog = new StorageError('ioFailed', '/data/log', 7, 'writing failed', cause);
    for (const error of [cause, inLog, new ClusterError('LISTEN_FAILED', 'taken', { cause })]) {
      const message = back(fatalMessage(error));
      assert(message.type === 'fatal', 'it is what was sent');
      const revived = withTraits(message.error, message.traits);
      expect(revived).toBeInstanceOf(error.constructor);
      expect(revived).toEqual(error);
      expect(revived.cause).toEqual(error.cause);
    }
  });

  it('keeps no reference to the read buffer, except in committed entries', () => {
    const writer = new ByteWriter();
    writeToService(writer, { type: 'message', from: 2, bytes: Uint8Array.of(7, 7) });
    const frame = writer.view().slice();
    const message = readToService(frame) as { readonly bytes: Uint8Array };
    frame.fill(0);
    expect([...message.bytes]).toEqual([7, 7]);
  });

  it('brings committed entries as the service reads them', () => {
    const kinds: readonly EntryKind[] = ['noop', 'membership'];
    const entries: Entry[] = kinds.map((kind, i) => ({
      index: 10 + i,
      term: 3,
      kind,
      data: Uint8Array.of(i),
    }));
    const writer = new ByteWriter();
    writeCommitted(writer, entries);
    const message = readToService(writer.view().slice());
    if (message.type !== 'committed') throw new Error('another message');
    const batch = new PackedBatch(node, message.firstIndex, message.bytes);
    const seen: unknown[] = [];
    while (batch.next()) {
      seen.push({ index: batch.index, term: batch.term, kind: batch.kind, data: batch.payload });
    }
    expect(seen).toEqual(entries);
  });
});

describe('a reused read buffer', () => {
  /** Feeds `bytes` in pieces, as a socket would, and returns the bodies that came out. */
  function cut(bytes: Uint8Array, pieces: readonly number[]): string[] {
    const bodies: string[] = [];
    const input = new ReusedInput((body) => bodies.push(gist(body)));
    let at = 0;
    for (let i = 0; at < bytes.length; i += 1) {
      const room = input.room();
      const wanted = pieces[i % pieces.length] ?? 1;
      const count = Math.min(wanted, room.length, bytes.length - at);
      expect(room.length).toBeGreaterThan(0);
      room.set(bytes.subarray(at, at + count));
      input.onRead(count);
      at += count;
    }
    return bodies;
  }

  function framesOf(bodies: readonly Uint8Array[]): Uint8Array {
    const writer = new ByteWriter();
    for (const body of bodies) writeFrame(writer, (inner) => inner.raw(body), false);
    return writer.view();
  }

  it('splits any stream into its frames, however it is chunked', async () => {
    const lengths = fc.array(fc.oneof(fc.nat(300), fc.integer({ min: 200_000, max: 700_000 })), {
      maxLength: 12,
    });
    const pieces = fc.array(fc.oneof(fc.integer({ min: 1, max: 9 }), fc.constant(2 ** 20)), {
      minLength: 1,
      maxLength: 4,
    });
    await fc.assert(
      fc.property(lengths, pieces, (sizes, steps) => {
        const bodies = sizes.map((size, i) => new Uint8Array(size).fill(i + 1));
        // Tiny steps through large frames would take too long.
        const usable = sizes.some((size) => size > 1_000) ? [...steps, 100_000] : steps;
        expect(cut(framesOf(bodies), usable)).toEqual(bodies.map(gist));
      }),
      { numRuns: 60 },
    );
  });

  it('grows for a long frame, and shrinks again', () => {
    const bodies = [new Uint8Array(3 * 2 ** 20).fill(1), new Uint8Array(5).fill(2)];
    expect(cut(framesOf(bodies), [2 ** 20])).toEqual(bodies.map(gist));
  });
});
