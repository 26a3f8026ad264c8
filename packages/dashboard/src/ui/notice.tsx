import type { ComponentChildren } from 'preact';
import type { Tone } from './tone.ts';

interface NoticeProps {
  readonly tone?: Tone;
  /** Makes screen readers announce the notice when it appears or changes. */
  readonly live?: boolean;
  readonly children: ComponentChildren;
}

/** A short, prominent message. */
export function Notice({ tone = 'plain', live = false, children }: NoticeProps) {
  return (
    <div class="notice" data-tone={tone} role={live ? 'status' : undefined}>
      {children}
    </div>
  );
}
