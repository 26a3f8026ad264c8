import { type ChildProcess, spawn } from 'node:child_process';
import { closeSync, openSync } from 'node:fs';
import { PRIVATE_FILE } from '@bellwether/storage';
import type { DevNode } from './dev-layout.ts';
import { isChildReport, type ChildReport } from './node-report.ts';

/** Exactly one of the two fields is set. */
export interface ChildExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

export interface ChildEvents {
  onReport(report: ChildReport): void;
  onExit(exit: ChildExit): void;
}

/** One running process of the local cluster. */
export interface ChildNode {
  readonly pid: number;
  readonly startedMs: number;
  kill(signal: NodeJS.Signals): void;
}

/** The program that runs a node. Its arguments precede the configuration file. */
export interface NodeProgram {
  readonly args: readonly string[];
}

/**
 * Starts the process of `node`. Its output goes straight to its log file, so nothing is lost if
 * `bellwether dev` is killed. The child detects its parent's death when the IPC channel closes.
 */
export function startChild(node: DevNode, program: NodeProgram, events: ChildEvents): ChildNode {
  const log = openSync(node.logFile, 'a', PRIVATE_FILE.mode);
  let child: ChildProcess;
  try {
    child = spawn(process.execPath, [...program.args, node.configFile], {
      stdio: ['ignore', log, log, 'ipc'],
    });
  } finally {
    closeSync(log);
  }
  let hasEnded = false;
  const end = (exit: ChildExit): void => {
    if (hasEnded) return;
    hasEnded = true;
    events.onExit(exit);
  };
  child.on('message', (message) => {
    if (isChildReport(message)) events.onReport(message);
  });
  child.on('exit', (code, signal) => end({ code, signal }));
  // The process could not be started, or a signal could not be delivered.
  child.on('error', () => {
    if (child.pid === undefined) end({ code: 1, signal: null });
  });
  return {
    pid: child.pid ?? 0,
    startedMs: performance.now(),
    kill: (signal) => child.kill(signal),
  };
}

export function describeExit({ code, signal }: ChildExit): string {
  return signal === null ? `exited with code ${code}` : `was killed by ${signal}`;
}
