import { isDiskFull } from '@bellwether/storage';
import { isClusterError, type ClusterError } from '../../shared/errors.ts';

export const isStateDamaged = (error: unknown): error is ClusterError =>
  isClusterError(error, 'STATE_DAMAGED');

/** True for the errors of a durable state machine that its node can repair or wait out. */
export const isLocalFailure = (error: unknown): error is Error =>
  isDiskFull(error) || isStateDamaged(error);
