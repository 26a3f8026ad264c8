import { CreateMode, OPEN_ACL } from '@bellwether/protocol';
import type { CreateStep, Request, Step } from './steps.ts';

/** A scripted round, for cases that random rounds are unlikely to reach. */
export interface Script {
  readonly name: string;
  readonly steps: readonly Step[];
  /**
   * ensemble: needs more than a standalone server. expiry: needs frequent checks of containers and
   * TTL znodes, which would make other rounds nondeterministic.
   */
  readonly needs?: 'ensemble' | 'expiry';
}

export function ask(session: number, request: Request): Step {
  return { session, kind: 'request', request };
}

export function create(path: string, flags: number = CreateMode.persistent): CreateStep {
  return { op: 'create', path, data: 'x', acls: OPEN_ACL, flags };
}

export function createContainer(path: string): CreateStep {
  return { ...create(path, CreateMode.container), op: 'createContainer' };
}
