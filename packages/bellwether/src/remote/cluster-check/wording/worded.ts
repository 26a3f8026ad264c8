import { completeCommands } from '../../../common/printed-commands.ts';
import type { Finding, Problem, ProblemCode, ProblemFields, Words } from '../problem.ts';
import { CLUSTER_TEXTS } from './cluster-texts.ts';
import { GROUP_TEXTS } from './group-texts.ts';
import { NODE_TEXTS } from './node-texts.ts';
import { SERVER_VOICE, type Texts, type Voice } from './voice.ts';

const TEXTS: Texts<ProblemFields> = { ...CLUSTER_TEXTS, ...NODE_TEXTS, ...GROUP_TEXTS };

export const PROBLEM_CODES = Object.keys(TEXTS) as readonly ProblemCode[];

/** Adds the sentences to a finding. The commands in a server's advice are ready to paste. */
export function worded(finding: Finding, voice = SERVER_VOICE): Problem & Finding {
  const text = TEXTS[finding.code] as (it: Finding, voice: Voice) => Words;
  const { what, advice } = text(finding, voice);
  return { ...finding, what, advice: voice.isEmbedded ? advice : completeCommands(advice) };
}
