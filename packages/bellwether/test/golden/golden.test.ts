import { afterEach, describe, expect, it } from 'vitest';
import type { TestServer } from '../server/support/test-server.ts';
import { SERVERS, type Exchange } from './capture.ts';
import { exchangesIn } from './captured.ts';
import * as messages from './messages.ts';
import { Replay } from './replay.ts';
import { startFor } from './replay-servers.ts';
import { directoryOf, PROGRAMS, SCENARIOS } from './scenarios.ts';

function nameOf({ order, operation }: Exchange): string {
  return `${order} ${operation}`;
}

/** A re-recorded client may start at another xid; nothing else is normalized. */
function withXidOf({ operation, request }: Exchange, reply: Buffer): Buffer {
  if (operation === messages.CONNECT) return reply;
  return Buffer.concat([request.subarray(0, 4), reply.subarray(4)]);
}

/** The shapes of a reply and of the events before it. */
function shapesOf(exchange: Exchange, events: readonly Buffer[], reply: Buffer): unknown {
  const { operation, request } = exchange;
  const opCode = request.readInt32BE(4);
  // The first xid is up to the client: the C client derives it from the time.
  if (operation !== messages.CONNECT) expect(reply.readInt32BE(0)).toBe(request.readInt32BE(0));
  return {
    exchange: nameOf(exchange),
    events: events.map((event) => messages.shapeOf(messages.readEvent(event))),
    reply: messages.shapeOf(messages.readReply(operation, opCode, reply)),
  };
}

/**
 * In hexadecimal. ZooKeeper's session ids can exceed a number's precision and are rounded when
 * read. That is harmless: a server only finds them unknown.
 */
function withoutSessionId({ operation }: Exchange, frame: Buffer, at: number): string {
  const copy = Buffer.from(frame);
  if (operation === messages.CONNECT) copy.fill(0, at, at + 8);
  return copy.toString('hex');
}

/**
 * Some clients send an empty string as null (`ffffffff`). It is decoded and re-encoded as empty.
 */
const EMPTY_AS_NULL: ReadonlySet<string> = new Set(['kazoo 7 create']);

const recordings = SCENARIOS.flatMap((scenario) =>
  PROGRAMS[scenario].map((client) => ({ name: directoryOf(client, scenario), scenario })),
);

describe.each(recordings)('$name', ({ name: directory, scenario }) => {
  const exchanges = exchangesIn(directory);
  let server: TestServer | undefined;
  afterEach(() => server?.stop());

  it('has requests that decode as expected and encode to the same bytes', () => {
    for (const exchange of exchanges) {
      const { operation, request, value } = exchange;
      const read = messages.readRequest(operation, request);
      expect(messages.describe(read), nameOf(exchange)).toBe(value);
      const [written, sent] = [read.bytes, request].map((frame) =>
        withoutSessionId(exchange, frame, 16),
      );
      if (!EMPTY_AS_NULL.has(`${directory} ${nameOf(exchange)}`)) {
        expect(written, nameOf(exchange)).toBe(sent);
        continue;
      }
      expect(read.bytes).toHaveLength(request.length);
      const differing = [...read.bytes].filter((byte, i) => byte !== request[i]);
      expect(differing).toEqual([0, 0, 0, 0]);
    }
  });

  it('has replies that decode and encode to the same bytes', () => {
    for (const exchange of exchanges) {
      const { operation, request, answers } = exchange;
      for (const { reply, events } of SERVERS.map((name) => answers[name])) {
        const read = messages.readReply(operation, request.readInt32BE(4), reply);
        const [written, came] = [read.bytes, reply].map((frame) =>
          withoutSessionId(exchange, frame, 8),
        );
        expect(written, nameOf(exchange)).toBe(came);
        for (const event of events) {
          expect(messages.readEvent(event).bytes.toString('hex')).toBe(event.toString('hex'));
        }
      }
    }
  });

  it('got equivalent replies from both servers', () => {
    for (const exchange of exchanges) {
      const [zookeeper, own] = SERVERS.map((name) => {
        const { events, reply } = exchange.answers[name];
        return shapesOf(exchange, events, withXidOf(exchange, reply));
      });
      expect(own).toEqual(zookeeper);
    }
  });

  it("gets ZooKeeper's replies from this checkout", async () => {
    server = await startFor(scenario);
    const replay = new Replay(server.port);
    for (const exchange of exchanges) {
      const { zookeeper } = exchange.answers;
      const { events, reply } = await replay.ask(exchange);
      const wanted = shapesOf(exchange, zookeeper.events, zookeeper.reply);
      expect(shapesOf(exchange, events, reply)).toEqual(wanted);
    }
    replay.end();
  });
});
