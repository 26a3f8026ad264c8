import type { ByteReader, ByteWriter } from './bytes.ts';
import type { Codecs } from './fields-codec.ts';
import type { LeaseMessage } from './peer-message.ts';

type Subject = Pick<LeaseMessage, 'key' | 'sentMs'>;

function writeSubject(writer: ByteWriter, { key, sentMs }: Subject): void {
  writer.f64(key);
  writer.f64(sentMs);
}

const readSubject = (reader: ByteReader): Subject => ({
  key: reader.count(),
  sentMs: reader.f64(),
});

export const LEASE_CODECS: Codecs<LeaseMessage> = {
  LeaseRenewal: {
    write(writer, message) {
      writeSubject(writer, message);
      writer.f64(message.durationMs);
      writer.text(message.voters);
    },
    read(reader, type, from, to) {
      const { key, sentMs } = readSubject(reader);
      return { type, from, to, key, sentMs, durationMs: reader.f64(), voters: reader.text() };
    },
  },
  LeaseGrant: {
    write(writer, message) {
      writeSubject(writer, message);
      writer.f64(message.term);
      writer.u8(message.isLeader ? 1 : 0);
    },
    read(reader, type, from, to) {
      const { key, sentMs } = readSubject(reader);
      return { type, from, to, key, sentMs, term: reader.count(), isLeader: reader.u8() === 1 };
    },
  },
  LeaseQuery: {
    write: writeSubject,
    read: (reader, type, from, to) => ({ type, from, to, ...readSubject(reader) }),
  },
  LeaseReport: {
    write(writer, message) {
      writeSubject(writer, message);
      writer.f64(message.term);
      writer.f64(message.silentMs);
    },
    read(reader, type, from, to) {
      const { key, sentMs } = readSubject(reader);
      return { type, from, to, key, sentMs, term: reader.count(), silentMs: reader.f64() };
    },
  },
};
