import { UserError } from '../../common/user-error.ts';
import { askWord, nameOf, type Server } from '../../remote/ask-word.ts';
import type { ServerOptions } from '../server-option.ts';

export interface StatusOptions extends ServerOptions {
  /** A four-letter word. */
  readonly word: string;
  /** The settings of a node on this machine, which is asked instead of `server`. */
  readonly config?: string;
  readonly json: boolean;
  /** Milliseconds. */
  readonly timeout: number;
}

interface Answer {
  readonly server: string;
  readonly serving: boolean;
  /** What it said; empty when it said nothing. */
  readonly text: string;
  /** Why it said nothing. */
  readonly error: string | null;
}

/** @returns 1 when any of the servers did not answer or does not serve */
export async function showStatus(options: StatusOptions): Promise<number> {
  const { config, word, json, timeout } = options;
  const servers = config === undefined ? options.server : [await serverOf(config)];
  if (!/^[a-z0-9]{4}$/.test(word)) {
    throw new UserError(`--word is "${word}": it must be a four-letter word like srvr`, 2);
  }
  const answers = await Promise.all(servers.map((server) => answerOf(server, word, timeout)));
  if (json) process.stdout.write(`${JSON.stringify(answers.map(withValues), undefined, 2)}\n`);
  else show(answers);
  return answers.every(({ serving }) => serving) ? 0 : 1;
}

/** With the node's own keys, if it accepts only TLS. @throws ConfigError */
async function serverOf(file: string): Promise<Server> {
  const { loadConfig } = await import('../../config/load-config.ts');
  const { configuredPlace } = await import('../../node/own-address.ts');
  return configuredPlace(loadConfig(file).config);
}

function show(answers: readonly Answer[]): void {
  for (const { server, serving, text, error } of answers) {
    if (answers.length > 1) process.stdout.write(`--- ${server}\n`);
    const shown = error === null ? text.trimEnd() : `bellwether: ${server}: ${error}`;
    (serving ? process.stdout : process.stderr).write(`${shown}\n`);
  }
}

/** Lines like "Mode: leader", "zk_znode_count 5" and "clientPort=2181", by their names. */
function withValues(
  answer: Answer,
): Answer & { readonly values: Readonly<Record<string, string>> } {
  const lines = answer.text.matchAll(/^([A-Za-z][\w ./]*?)(?:: ?|\t|=)(.*)$/gm);
  const values = Array.from(lines, ([, name = '', value = '']) => [name, value] as const);
  return { ...answer, values: answer.serving ? Object.fromEntries(values) : {} };
}

async function answerOf(asked: Server, word: string, timeoutMs: number): Promise<Answer> {
  const server = nameOf(asked);
  const silence = { server, serving: false, text: '' };
  try {
    const text = await askWord(asked, word, timeoutMs);
    if (/not in the whitelist/.test(text)) {
      return { ...silence, error: `does not answer ${word}: allow it with fourLetterWords` };
    }
    return { server, serving: !/not currently serving/.test(text), text, error: null };
  } catch (error) {
    return { ...silence, error: error instanceof Error ? error.message : String(error) };
  }
}
