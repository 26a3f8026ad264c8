import { phasesOf } from '../model/failover-watch.ts';
import type { Run } from '../model/run.ts';
import { duration } from '../words.ts';

/** The duration that the full width represents. */
const SPAN_MS = 600;
/** Horizontal position of the current time once the timeline scrolls. */
const NOW_SHARE = 0.85;

interface Bar {
  readonly fromMs: number;
  readonly toMs: number;
}

/** Shows each write from request to confirmation, alongside the failover phases. */
export function Timeline({ run }: { readonly run: Run }) {
  const { cluster, nowMs } = run;
  const beginMs = Math.max(0, nowMs - SPAN_MS * NOW_SHARE);
  const placeOf = ({ fromMs, toMs }: Bar) => {
    const from = Math.max(0, (run.since(fromMs) - beginMs) / SPAN_MS);
    const to = Math.max(0, (run.since(toMs) - beginMs) / SPAN_MS);
    return { left: `${from * 100}%`, width: `${(to - from) * 100}%` };
  };
  const faults = cluster.chronicle.events.filter(({ tone }) => tone === 'fault');
  return (
    <div class="timeline" aria-hidden="true">
      <div class="timeline-row">
        <span>leader</span>
        <div>
          {cluster.failover.all.flatMap((failover) =>
            phasesOf(failover, cluster.nowMs).map(({ phase, ...bar }) => (
              <i key={`${failover.beganMs} ${phase}`} data-phase={phase} style={placeOf(bar)} />
            )),
          )}
        </div>
      </div>
      {cluster.clients.map((client) => (
        <div class="timeline-row" key={client.name}>
          <span>client {client.name}</span>
          <div>
            {cluster.confirmed
              .filter((each) => each.client === client.name)
              .filter(({ atMs }) => run.since(atMs) > beginMs)
              .map(({ write, atMs, waitedMs }) => (
                <i key={write} style={placeOf({ fromMs: atMs - waitedMs, toMs: atMs })}>
                  {write}
                </i>
              ))}
            {client.waitingFor !== undefined && (
              <i
                key={client.waitingFor}
                data-waits
                style={placeOf({ fromMs: cluster.nowMs - client.waitingMs, toMs: cluster.nowMs })}
              >
                {client.waitingFor}
              </i>
            )}
          </div>
        </div>
      ))}
      <div class="timeline-marks">
        <div>
          {faults.map(({ id, atMs }) => (
            <b key={id} style={{ left: placeOf({ fromMs: atMs, toMs: atMs }).left }} />
          ))}
          <b data-now style={{ left: `${((nowMs - beginMs) / SPAN_MS) * 100}%` }} />
        </div>
      </div>
    </div>
  );
}

/** Write statistics. */
export function WriteFacts({ run }: { readonly run: Run }) {
  const { confirmed, confirmedCount, lost } = run.cluster;
  const inStory = confirmed.filter(({ atMs }) => run.since(atMs) > 0);
  const longestMs = Math.max(0, ...inStory.map(({ waitedMs }) => waitedMs));
  return (
    <p class="write-facts">
      <strong>{confirmedCount}</strong> writes confirmed, <strong>{lost.length}</strong> of them
      lost, longest wait <strong>{duration(longestMs)}</strong>
    </p>
  );
}
