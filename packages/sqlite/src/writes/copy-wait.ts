import type { CallOptions } from '@bellwether/cluster';
import { withTimeout } from '@bellwether/cluster/internal';
import type { DatabaseCluster } from '../machine/database-cluster.ts';
import type { Classified } from '../sql/classify.ts';
import { classifyCommand, type Command } from '../sql/commands.ts';

/** A write, or a transaction. */
interface Item {
  readonly isMigration: boolean;
  readonly command?: Command;
}

const CREATES_IF_MISSING = /^create\s+(?:\w+\s+){1,2}if\s+not\s+exists\b/i;

/** What a program may run at every start. It stores no rows. */
function isSetUp({ kind, isQuery, sql }: Classified): boolean {
  if (isQuery || kind === 'ignored' || kind === 'foreignKeysOn') return true;
  return CREATES_IF_MISSING.test(sql) && (kind === 'define' || !/\bselect\b/i.test(sql));
}

const needsCopies = ({ isMigration, command }: Item): boolean =>
  !isMigration && (command === undefined || !classifyCommand(command).every(isSetUp));

const WAIT = { what: 'waiting for copies of the write', afterwards: 'mayHappen' } as const;

/**
 * While too few replicas have opened an application's database, the program's writes wait.
 * Migrations and imports do not: the first replica of a deploy must become ready by itself, and any
 * other can repeat them.
 */
export class CopyWait {
  readonly #gate: DatabaseCluster['copies'];
  readonly #onChange: () => void;
  #isListening = false;

  /** @param onChange called when what `holdsUp` has stopped may go on, or the node has stopped */
  constructor({ copies }: DatabaseCluster, onChange: () => void) {
    this.#gate = copies;
    this.#onChange = onChange;
  }

  holdsUp(item: Item): boolean {
    if (this.#gate.isOpen || !needsCopies(item)) return false;
    if (this.#isListening) return true;
    this.#isListening = true;
    const onEnded = (): void => {
      this.#isListening = false;
      this.#onChange();
    };
    this.#gate.wait({ resolve: onEnded, reject: onEnded });
    return true;
  }

  untilCopied(options: CallOptions): Promise<void> {
    return withTimeout<void>(WAIT, options, (waiter) => this.#gate.wait(waiter));
  }
}
