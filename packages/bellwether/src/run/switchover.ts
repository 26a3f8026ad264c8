import { formatDuration } from '../common/text/duration.ts';
import { EXIT_USAGE } from '../common/exit-codes.ts';
import { UserError } from '../common/user-error.ts';
import { succession } from './decisions/standing.ts';
import {
  holderAmong,
  placeOf,
  type ProgramRecord,
  RECORD,
  recordsOf,
  type Replica,
  replicasOf,
  type RunApp,
  withoutPredecessors,
} from './shared-state.ts';

export interface SwitchoverResult {
  readonly from: string;
  /** Where the program runs now. */
  readonly to: string;
  readonly hasMoved: boolean;
}

export interface SwitchoverOptions {
  /** A replica's name, or its host and port. Default: the best standby. */
  readonly target: string | undefined;
  readonly timeoutMs: number;
  readonly onProgress: (text: string) => void;
}

/** Moves the program, and resolves when it is ready on the target. @throws UserError */
export async function switchOver(
  app: RunApp,
  options: SwitchoverOptions,
): Promise<SwitchoverResult> {
  const replicas = withoutPredecessors(replicasOf(app));
  const from = holderAmong(replicas);
  if (replicas.length === 0)
    throw new UserError(`application "${app.name}" is not of "bellwether run"`);
  if (from === undefined)
    throw new UserError('no replica runs the program: see "bellwether health"');
  const to = targetAmong(replicas, from, options.target);
  if (to === from) return { from: from.name, to: to.name, hasMoved: false };
  if (to.hasDiskFault) throw new UserError(`the disk of ${to.name} is full or unusable`);
  if (to.obstacle) throw new UserError(`${to.name} ${to.obstacle.what}: ${to.obstacle.advice}`);
  const switchover = { to: to.id, ...(options.target === undefined && { isOpen: true }) };
  // A request that waits for its target's data can be replaced.
  const isFree = (old?: ProgramRecord): boolean =>
    old?.tenure === from.tenure && (!old!.switchover || from.awaitsSuccessor === true);
  const record = await recordsOf(app).update(RECORD, (old) =>
    isFree(old) ? { ...old!, switchover } : old,
  );
  if (record?.tenure !== from.tenure || record!.switchover?.to !== to.id) {
    throw new UserError('the program is moving already: try again when it is ready');
  }
  const target = switchover.isOpen && to.data ? 'a standby that has its latest data' : to.name;
  options.onProgress(
    `Moving the program from ${from.name} to ${target}. This continues after Ctrl-C.`,
  );
  const now = await untilRunningAfter(app, from, options.timeoutMs);
  const hasMoved = now.id === to.id || (switchover.isOpen === true && now.id !== from.id);
  if (hasMoved) return { from: from.name, to: now.name, hasMoved };
  const failure = replicasOf(app).find(({ id }) => id === to.id)?.failure;
  const reason = failure ? `on ${to.name}, the program ${failure}` : `${to.name} did not take over`;
  throw new UserError(`${reason}. It runs on ${now.name}`);
}

function targetAmong(
  replicas: readonly Replica[],
  from: Replica,
  name: string | undefined,
): Replica {
  if (name === undefined) {
    const [best] = succession(replicas.filter((it) => it !== from && !it.isLeaving));
    if (best !== undefined) return replicas.find(({ id }) => id === best)!;
    const unfit = replicas.flatMap((it) => (it.obstacle ? `; ${it.name} ${it.obstacle.what}` : []));
    throw new UserError(
      `there is no standby, so the program stays on ${from.name}${unfit.join('')}`,
    );
  }
  const named = replicas.filter((it) => it.name === name || placeOf(it) === name);
  if (named.length === 1 && (!named[0]!.isLeaving || named[0] === from)) return named[0]!;
  if (named.length === 1) throw new UserError(`${name} is stopping`);
  const fault = named.length === 0 ? `there is no replica ${name}` : `several replicas are ${name}`;
  const choice = named.length === 0 ? replicas.map((it) => it.name) : named.map(placeOf);
  throw new UserError(`${fault}: choose among ${choice.sort().join(', ')}`, EXIT_USAGE);
}

function untilRunningAfter(app: RunApp, from: Replica, timeoutMs: number): Promise<Replica> {
  return new Promise((resolve, reject) => {
    const late = `the program is not ready after ${formatDuration(timeoutMs)}`;
    const onTimeout = () => reject(new UserError(`${late}: see "bellwether health"`));
    const timer = setTimeout(onTimeout, timeoutMs);
    const check = (): void => {
      const holder = holderAmong(replicasOf(app));
      if (holder?.stage !== 'running' || holder.tenure! <= from.tenure!) return;
      // A frozen program continues in a new tenure, with its old token.
      if (from.token !== undefined && holder.token === from.token) return;
      clearTimeout(timer);
      resolve(holder);
    };
    app.members.on('change', check);
    check();
  });
}
