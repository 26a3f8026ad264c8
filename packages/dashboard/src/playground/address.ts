import { readActs, writeActs } from './model/acts.ts';
import { NODES } from './model/cluster.ts';
import type { Plan } from './model/run.ts';
import { STORIES } from './model/stories.ts';

const SEED_MAX = 1_000_000;

/** Parses a plan from a URL fragment. Missing or invalid values get their defaults. */
export function planOf(hash: string): Plan {
  const given = new URLSearchParams(hash.replace(/^#/, ''));
  const isNamed = given.has('story') || given.has('nodes');
  const named = STORIES.find(({ id }) => id === given.get('story'));
  const story = isNamed ? named : STORIES[0];
  const nodes = story?.nodes ?? parseInteger(given.get('nodes'), NODES.min, NODES.max, NODES.min);
  const seed = parseInteger(given.get('seed'), 0, SEED_MAX, 1);
  return { story, nodes, seed, acts: readActs(given.get('acts') ?? '', nodes) };
}

/** Formats a plan as a URL fragment. */
export function hashOf({ story, nodes, seed, acts }: Plan): string {
  const parts = new URLSearchParams(story ? { story: story.id } : { nodes: String(nodes) });
  parts.set('seed', String(seed));
  if (acts.length > 0) parts.set('acts', writeActs(acts));
  return `#${parts}`;
}

function parseInteger(text: string | null, min: number, max: number, otherwise: number): number {
  const value = Number(text ?? NaN);
  return Number.isInteger(value) && value >= min && value <= max ? value : otherwise;
}
