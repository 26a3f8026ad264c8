import { isClientError } from '@bellwether/client';
import { nameForTerminal } from './text.ts';

/** Explains an error about a znode and suggests a remedy; undefined for other errors. */
export function explain(error: Error): string | undefined {
  if (!isClientError(error)) return undefined;
  const path = nameForTerminal(error.path ?? 'the znode');
  switch (error.code) {
    case 'noNode':
      return `${path} does not exist: "ls" lists znodes, and "create --parents" creates missing parents`;
    case 'nodeExists':
      return `${path} already exists: "set" changes it`;
    case 'notEmpty':
      return `${path} has children: --recursive deletes them too`;
    case 'badVersion':
      return `${path} has a different version: "get --stat" shows it`;
    case 'noChildrenForEphemerals':
      return `${path}: an ephemeral znode cannot have children`;
    default:
      return undefined;
  }
}
