import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { type IncomingMessage, request } from 'node:http';
import { pipeline } from 'node:stream/promises';
import { assert } from '../../assert.ts';
import { LatencyHistogram } from '../../histogram.ts';
import { PACE_MS } from '../../limits.ts';
import { median } from '../../report.ts';
import { formatTable, whole } from '../../table.ts';
import { timeRequests } from '../load.ts';
import { HOST } from '../trio.ts';
import { formatSize, MB } from './contents.ts';
import { onActive, untilCopied, withAlone, withReplicated } from './stores.ts';
import { byTurns, percentileMs, type Settings } from './turns.ts';

/** The reader looks this often whether the upload has ended. */
const READING_MS = 200;
const HEAD = ['until its answer, s', "a reader's wait: p50, ms", 'worst'];

interface Upload {
  readonly durationMs: number;
  readonly waits: LatencyHistogram;
}

export function measureUpload(mb: number, { rounds }: Settings): Promise<string> {
  return withAlone({}, (alone) =>
    withReplicated({}, (replicated) =>
      onActive(replicated, async (port) => {
        const [plain = [], ours = []] = await byTurns(rounds, [
          () => uploadBesideReader(alone, mb),
          async () => {
            const upload = await uploadBesideReader(port, mb);
            await untilCopied(replicated.trio);
            return upload;
          },
        ]);
        return formatTable([
          [`an upload of ${formatSize(mb)}`, ...HEAD],
          ['alone', ...figuresOf(plain)],
          ['with `--data`', ...figuresOf(ours)],
        ]);
      }),
    ),
  );
}

function figuresOf(uploads: readonly Upload[]): string[] {
  const waits = uploads.map((it) => it.waits);
  return [
    (median(uploads.map((it) => it.durationMs)) / 1000).toFixed(1),
    percentileMs(waits, 0.5).toFixed(1),
    whole(Math.max(...waits.map((it) => it.maxUs)) / 1000),
  ];
}

async function uploadBesideReader(port: number, mb: number): Promise<Upload> {
  const waits = new LatencyHistogram();
  const ended = new AbortController();
  const read = async (): Promise<void> => {
    while (!ended.signal.aborted) {
      waits.add((await timeRequests(port, 'GET', READING_MS, PACE_MS)).toData());
    }
  };
  const [durationMs] = await Promise.all([
    send(port, 'PUT', mb).finally(() => ended.abort()),
    read(),
  ]);
  await send(port, 'DELETE', 0);
  return { durationMs, waits };
}

/** Sends `mb` of random bytes, and returns the time until the answer. */
async function send(port: number, method: string, mb: number): Promise<number> {
  const startMs = performance.now();
  const headers = { 'content-length': mb * MB };
  const outgoing = request({ host: HOST, port, method, headers, agent: false });
  function* body(): Generator<Buffer> {
    for (let sent = 0; sent < mb; sent += 1) yield randomBytes(MB);
  }
  const answered = once(outgoing, 'response') as Promise<[IncomingMessage]>;
  const [[response]] = await Promise.all([answered, pipeline(body, outgoing)]);
  response.resume();
  assert(
    response.statusCode === 200,
    `${method} succeeds, but its status is ${response.statusCode}`,
  );
  return performance.now() - startMs;
}
