import { type Act, isFault, type LinkActKind, type NodeActKind } from './acts.ts';
import type { Tone } from './chronicle.ts';

const NODE_TEXTS: Readonly<Record<NodeActKind, string>> = {
  kill: 'is killed',
  start: 'restarts from the data on its disk',
  freeze: 'is frozen, but its connections stay open',
  thaw: 'resumes',
  isolate: 'is isolated from the other nodes',
  rejoin: 'can reach the others again',
  slowDisk: 'has a slow disk: each write takes a second',
  goodDisk: 'has a healthy disk again',
};
const LINK_TEXTS: Readonly<Record<LinkActKind, string>> = {
  cut: 'Messages are blocked',
  slow: 'Messages are delayed',
  mend: 'Messages flow normally again',
};

/** Describes an action in a sentence. */
export function describeAct(act: Act): { readonly tone: Tone; readonly text: string } {
  const tone = isFault(act) ? 'fault' : 'note';
  if ('node' in act) return { tone, text: `Node ${act.node} ${NODE_TEXTS[act.kind]}.` };
  return { tone, text: `${LINK_TEXTS[act.kind]} from node ${act.from} to node ${act.to}.` };
}
