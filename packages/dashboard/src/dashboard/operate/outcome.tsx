import { Notice } from '../../ui/index.ts';
import type { Change } from './use-change.ts';

export function Outcome({ change: { phase, text } }: { readonly change: Change }) {
  if (phase === 'idle') return null;
  if (phase === 'running') return <Notice live>Working …</Notice>;
  return (
    <Notice tone={phase === 'done' ? 'good' : 'bad'} live>
      {text}
    </Notice>
  );
}
