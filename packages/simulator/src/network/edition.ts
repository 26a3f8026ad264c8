import type { PeerMessage } from '@bellwether/cluster/internal';
import {
  type ByteWriter,
  PEER_PROTOCOL,
  type PeerProtocol,
  readHello,
  writeHello,
} from '@bellwether/cluster/testing';
import type { NodeId } from '@bellwether/raft';
import type { RandomSource } from '../random.ts';
import { written } from './frame-codec.ts';

/** A build, as seen by its peers. */
export interface Edition {
  readonly name: string;
  readonly protocol: PeerProtocol;
  /** `more` means that it sends fields and messages that this build does not know. */
  readonly says: 'whatIsKnown' | 'more';
}

/** The current build. */
export const THIS_EDITION: Edition = {
  name: 'this build',
  protocol: PEER_PROTOCOL,
  says: 'whatIsKnown',
};

/** The next release, with every change that docs/internals/membership.md allows. */
export const NEXT_EDITION: Edition = {
  name: 'the next build',
  protocol: { version: PEER_PROTOCOL.version + 1, oldest: PEER_PROTOCOL.oldest },
  says: 'more',
};

const MORE_FIELDS = 0.5;
const MORE_MESSAGES = 0.02;
const MORE_BYTES_MAX = 24;
/** Message types that no build uses yet. */
const UNKNOWN_TYPES = { from: 200, to: 255 } as const;
/** Service messages start with a number; this is an unassigned negative one. */
const UNKNOWN_SERVICE_KIND = -1000;

/** Checks with the production handshake code whether two editions are compatible. */
export function areCompatible(one: Edition, other: Edition): boolean {
  const hello = { clusterId: 'simulated', from: 1, to: 2, offer: undefined };
  const called = written((writer) => writeHello(writer, { ...hello, protocol: one.protocol }));
  return readHello(called, other.protocol).kind === 'hello';
}

/** Appends the unknown fields that a newer build might add. */
export function unknownFields(random: RandomSource): (writer: ByteWriter) => void {
  const isThere = random.chance(MORE_FIELDS);
  const bytes = isThere ? noise(random) : new Uint8Array(0);
  return (writer) => writer.raw(bytes);
}

/** Occasionally returns an unknown frame body or service message, as a newer build might send. */
export function unknownMessage(
  random: RandomSource,
  from: NodeId,
  to: NodeId,
): Uint8Array | PeerMessage | undefined {
  if (!random.chance(MORE_MESSAGES)) return undefined;
  if (random.chance(0.5)) {
    const type = random.between(UNKNOWN_TYPES.from, UNKNOWN_TYPES.to);
    return written((writer) => {
      writer.u8(type);
      writer.raw(noise(random));
    });
  }
  const bytes = written((writer) => {
    writer.u32(UNKNOWN_SERVICE_KIND >>> 0);
    writer.raw(noise(random));
  });
  return { type: 'ServiceMessage', from, to, bytes };
}

function noise(random: RandomSource): Uint8Array {
  const length = random.between(1, MORE_BYTES_MAX);
  return Uint8Array.from({ length }, () => random.below(256));
}
