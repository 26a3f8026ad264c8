import { realTime } from '@bellwether/basics';
import { allEphemerals, type Coordinator, type ZnodeView } from '@bellwether/coordination';
import { runPaced, type Steps } from '../reports/pacing.ts';
import { RECIPE_LIMITS } from './limits.ts';
import { lockOf } from './lock-paths.ts';

/** Where a tree has recipes, regardless of ACLs. Only its ephemerals are visited to find them. */
export interface Survey {
  readonly locks: ReadonlySet<string>;
  /** The parents of service instances. */
  readonly services: ReadonlySet<string>;
  /** False if it has stopped at a limit. */
  readonly complete: boolean;
}

interface Surveys {
  newest?: { readonly survey: Survey; readonly index: number; readonly startedMs: number };
  running?: Promise<Survey> | undefined;
}

const SURVEYS = new WeakMap<Coordinator, Surveys>();
const INSTANCE_FIELD = Buffer.from('"registrationTimeUTC"');
const OPENING_BRACE = 0x7b;

/** A survey that started after this call, or of a tree that has not changed since. */
export async function currentSurvey(tree: Coordinator): Promise<Survey> {
  const surveys = surveysOf(tree);
  const index = tree.lastAppliedIndex;
  await surveys.running;
  const { newest } = surveys;
  return newest !== undefined && newest.index >= index ? newest.survey : await start(tree, surveys);
}

/** A survey for a caller that polls. All such callers together start one per `surveyAgeMs`. */
export function recentSurvey(tree: Coordinator): Survey | Promise<Survey> {
  const surveys = surveysOf(tree);
  const { newest, running } = surveys;
  if (newest === undefined) return start(tree, surveys);
  const isRecent = realTime.nowMs() - newest.startedMs < RECIPE_LIMITS.surveyAgeMs;
  const isUsable = isRecent || running !== undefined || newest.index === tree.lastAppliedIndex;
  return isUsable ? newest.survey : start(tree, surveys);
}

function surveysOf(tree: Coordinator): Surveys {
  if (!SURVEYS.has(tree)) SURVEYS.set(tree, {});
  return SURVEYS.get(tree)!;
}

function start(tree: Coordinator, surveys: Surveys): Promise<Survey> {
  const begin = { index: tree.lastAppliedIndex, startedMs: realTime.nowMs() };
  surveys.running ??= runPaced(surveyOf(tree))
    .then((survey) => (surveys.newest = { survey, ...begin }).survey)
    .finally(() => (surveys.running = undefined));
  return surveys.running;
}

function* surveyOf(tree: Coordinator): Steps<Survey> {
  const { ephemeralsMax, surveyedMax } = RECIPE_LIMITS;
  const [locks, services] = [new Set<string>(), new Set<string>()];
  let visited = 0;
  for (const znode of allEphemerals(tree)) {
    if (++visited > ephemeralsMax || locks.size + services.size >= surveyedMax) {
      return { locks, services, complete: false };
    }
    const { path } = znode;
    const slash = path.lastIndexOf('/');
    const parent = path.slice(0, slash) || '/';
    const lock = lockOf(tree, parent, path.slice(slash + 1));
    if (lock !== undefined) locks.add(lock);
    else if (!services.has(parent) && looksLikeInstance(znode)) services.add(parent);
    yield;
  }
  return { locks, services, complete: true };
}

/** Whether a znode has the JSON of Curator's service discovery, judged without parsing it. */
export function looksLikeInstance(znode: ZnodeView): boolean {
  const { dataLength } = znode;
  if (dataLength < INSTANCE_FIELD.length || dataLength > RECIPE_LIMITS.recordBytesMax) return false;
  const data = znode.data!;
  if (data[0] !== OPENING_BRACE) return false;
  return Buffer.from(data.buffer, data.byteOffset, data.length).includes(INSTANCE_FIELD);
}
