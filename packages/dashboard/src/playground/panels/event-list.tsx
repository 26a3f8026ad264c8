import { useEffect, useRef, useState } from 'preact/hooks';
import type { Event } from '../model/chronicle.ts';
import type { Run } from '../model/run.ts';

const SHOWN_MAX = 60;
/** Minimum interval between screen reader announcements. */
const ANNOUNCE_INTERVAL_MS = 1_500;

/** The list of events, newest first. */
export function EventList({ run }: { readonly run: Run }) {
  const events = run.cluster.chronicle.events.slice(-SHOWN_MAX).reverse();
  if (events.length === 0) {
    return (
      <p class="muted">
        The cluster is healthy: the leader accepts writes, and the followers store them.
      </p>
    );
  }
  return (
    <ol class="events">
      {events.map(({ id, atMs, tone, text }) => (
        <li key={id} data-tone={tone}>
          <time>{Math.round(run.since(atMs))} ms</time>
          <span>{text}</span>
        </li>
      ))}
    </ol>
  );
}

/** Announces new events to screen readers, in batches. */
export function Announcer({ events }: { readonly events: readonly Event[] }) {
  const newest = useRef(events);
  newest.current = events;
  const [said, setSaid] = useState({ id: 0, text: '' });
  useEffect(() => {
    const timer = setInterval(() => {
      setSaid((before) => {
        const news = newest.current.filter(({ id }) => id > before.id);
        const id = newest.current.at(-1)?.id ?? 0;
        // A lower id means that a new run has started.
        if (news.length === 0) return id < before.id ? { ...before, id } : before;
        return { id, text: news.map(({ text }) => text).join(' ') };
      });
    }, ANNOUNCE_INTERVAL_MS);
    return () => clearInterval(timer);
  }, []);
  return (
    <p class="visually-hidden" role="status">
      {said.text}
    </p>
  );
}
