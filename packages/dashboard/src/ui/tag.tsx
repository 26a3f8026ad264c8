import type { ComponentChildren } from 'preact';
import type { Tone } from './tone.ts';

interface TagProps {
  readonly tone?: Tone;
  readonly children: ComponentChildren;
}

/** A short status label. */
export function Tag({ tone = 'plain', children }: TagProps) {
  return (
    <span class="tag" data-tone={tone}>
      {children}
    </span>
  );
}
