/* Finds out why this process ends, and in the asynchronous context of which job. */
import { AsyncLocalStorage } from 'node:async_hooks';
import { realTime } from '@bellwether/basics';
import type { HostProcess, ProcessEnd, Work } from '../../objects/crashes/host-process.ts';
import { messageOf } from '../../objects/json.ts';
import { JOB_ERROR_LENGTH_MAX } from '../../objects/limits.ts';
import { onExit } from './exit-hooks.ts';
import { hasStopSignal } from './stop-signals.ts';
import { monitorUncaughtErrors } from './uncaught-errors.ts';

/** A close or an exit within this time of an uncaught error is the program's answer to it. */
const ERROR_RECENT_MS = 10_000;

const current = new AsyncLocalStorage<Work>();

function runningWork(): string | undefined {
  const work = current.getStore();
  return work?.isRunning === true ? work.path : undefined;
}

function endByError(error: unknown): ProcessEnd {
  let what = 'an uncaught error';
  try {
    what += `, ${JSON.stringify(messageOf(error).slice(0, JOB_ERROR_LENGTH_MAX / 2))}`;
  } catch {
    // An error from here would replace the program's own.
  }
  return { what, isOrderly: false, culprit: runningWork() };
}

function endByExit(code: number): ProcessEnd {
  const what = `exit code ${code}`;
  if (hasStopSignal()) return { what, isOrderly: true, culprit: undefined };
  return { what, isOrderly: code === 0, culprit: runningWork() };
}

export const HOST_PROCESS: HostProcess = {
  currentWork: () => current.getStore(),
  runAs: (work, run) => current.run(work, run),
  continueAs: (work) => current.enterWith(work),
  watch(onEnd) {
    let last: { readonly end: ProcessEnd; readonly atMs: number } | undefined;
    const recentError = (): ProcessEnd | undefined =>
      last && realTime.nowMs() - last.atMs < ERROR_RECENT_MS ? last.end : undefined;
    const stopMonitoring = monitorUncaughtErrors((error) => {
      last = { end: endByError(error), atMs: realTime.nowMs() };
    });
    const removeHook = onExit('report', (code) => onEnd(recentError() ?? endByExit(code)));
    return {
      get recentError() {
        return recentError();
      },
      close() {
        stopMonitoring();
        removeHook();
      },
    };
  },
};
