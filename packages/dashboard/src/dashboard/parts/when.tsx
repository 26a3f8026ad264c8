import { relative, time } from '../format.ts';

/** A time as its distance from `nowMs`, with the time of day as a tooltip. */
export function When({ atMs, nowMs }: { readonly atMs: number; readonly nowMs: number }) {
  return <time title={time(atMs)}>{relative(atMs - nowMs)}</time>;
}
