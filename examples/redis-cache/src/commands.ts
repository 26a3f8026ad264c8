import { READ_COMMANDS, WRITE_COMMANDS } from './key-commands.ts';
import { RespError, type Reply } from './resp.ts';
import { SERVER_COMMANDS } from './server-commands.ts';
import { text, upper, type RequestContext } from './context.ts';

/** The definition of a command. */
export interface Definition {
  /** The minimum and maximum number of arguments. */
  readonly takes: readonly [number, number];
  readonly run: (args: readonly Buffer[], context: RequestContext) => Promise<Reply> | Reply;
}

const COMMANDS: Readonly<Record<string, Definition>> = {
  ...READ_COMMANDS,
  ...WRITE_COMMANDS,
  ...SERVER_COMMANDS,
};

/** Consecutive requests of the same kind may run concurrently. A read sees the writes before it. */
export function kindOf([name]: readonly Buffer[]): 'read' | 'write' {
  return Object.hasOwn(WRITE_COMMANDS, upper(name)) ? 'write' : 'read';
}

/** Runs one request. A rejection becomes an error reply. */
export async function execute(request: readonly Buffer[], context: RequestContext): Promise<Reply> {
  const [name, ...args] = request;
  const word = upper(name);
  const definition = Object.hasOwn(COMMANDS, word) ? COMMANDS[word] : undefined;
  if (definition === undefined) return new RespError(`ERR unknown command '${text(name)}'`);
  const [least, most] = definition.takes;
  if (args.length < least || args.length > most) {
    return new RespError(`ERR wrong number of arguments for '${word.toLowerCase()}' command`);
  }
  return definition.run(args, context);
}
