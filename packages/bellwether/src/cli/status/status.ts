import { UserError } from '../../common/user-error.ts';
import { askWord, nameOf, type Server } from '../../remote/ask-word.ts';
import type { AppOptions } from '../app/app-options.ts';
import type { ServerOptions } from '../server-option.ts';

export interface StatusOptions extends ServerOptions, AppOptions {
  /** A four-letter word. */
  readonly word: string;

  readonly json: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

export interface StatusAnswer {
  readonly server: string;
  /** The name of an application's replica. */
  readonly replica?: string;
  readonly serving: boolean;
  /** The response; empty if there was none. */
  readonly text: string;
  /** The reason why there was no response. */
  readonly error: string | null;
}

/** @returns 1 if any server did not answer or is not serving */
export async function showStatus(options: StatusOptions): Promise<number> {
  const { server: servers, word, timeout } = options;
  if (!/^[a-z0-9]{4}$/.test(word)) {
    throw new UserError(`--word is "${word}": it must be a four-letter word like srvr`, 2);
  }
  const answers = await Promise.all(servers.map((server) => answerOf(server, word, timeout)));
  return printStatus(answers, options);
}

/** @returns the exit code */
export function printStatus(
  answers: readonly StatusAnswer[],
  { json }: { readonly json: boolean },
): number {
  if (json) process.stdout.write(`${JSON.stringify(answers.map(withValues), undefined, 2)}\n`);
  else show(answers);
  return answers.every(({ serving }) => serving) ? 0 : 1;
}

function show(answers: readonly StatusAnswer[]): void {
  for (const { server, replica, serving, text, error } of answers) {
    const title = replica === undefined || replica === server ? server : `${replica} at ${server}`;
    if (answers.length > 1) process.stdout.write(`--- ${title}\n`);
    const shown = error === null ? text.trimEnd() : `bellwether: ${title}: ${error}`;
    (serving ? process.stdout : process.stderr).write(`${shown}\n`);
  }
}

/** Parses lines like "Mode: leader", "zk_znode_count 5" and "clientPort=2181". */
function withValues(
  answer: StatusAnswer,
): StatusAnswer & { readonly values: Readonly<Record<string, string>> } {
  const lines = answer.text.matchAll(/^([A-Za-z][\w ./]*?)(?:: ?|\t|=)(.*)$/gm);
  const values = Array.from(lines, ([, name = '', value = '']) => [name, value] as const);
  return { ...answer, values: answer.serving ? Object.fromEntries(values) : {} };
}

async function answerOf(asked: Server, word: string, timeoutMs: number): Promise<StatusAnswer> {
  const server = nameOf(asked);
  const silence = { server, serving: false, text: '' };
  try {
    const text = await askWord(asked, word, timeoutMs);
    if (/not in the whitelist/.test(text)) {
      return { ...silence, error: `${word} is not whitelisted: enable it in fourLetterWords` };
    }
    return { server, serving: !/not currently serving/.test(text), text, error: null };
  } catch (error) {
    return { ...silence, error: error instanceof Error ? error.message : String(error) };
  }
}
