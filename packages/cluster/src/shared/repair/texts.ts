/* Messages that the repairs of a log and of a durable state have in common. */

export const NO_DESCRIPTORS = 'the process has no free file descriptor (EMFILE, see ulimit -n)';

export const STOPPED_TEXT = '. The node stops before it could write them back: its copy is lost';

export const blockedText = (obstacle: string): string =>
  `, and cannot be written back: ${obstacle}. Correct that, and the node resumes. Do not stop ` +
  'it unless other nodes have the data: its copy ends with it';
