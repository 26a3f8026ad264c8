import { NO_OPTIONS, type KnownOptions } from '@bellwether/basics';
import { OpCode, type MultiOperation, type MultiResult, type Stat } from '@bellwether/protocol';
import { ClientError } from './errors.ts';
import { checkOptions } from './arguments.ts';
import { createQuery, ZNODE_OPTIONS, type ZnodeOptions } from './operations/create-options.ts';
import { findFailure, TransactionError } from './operations/multi.ts';
import { toBytes } from './operations/results.ts';
import type { RequestOptions } from './options.ts';
import type { Chroot } from './paths.ts';

/** The parts of the client that a transaction uses. */
export interface TransactionPorts {
  readonly chroot: Chroot;
  submit(
    operations: readonly MultiOperation[],
    options: RequestOptions,
  ): Promise<readonly MultiResult[]>;
}

/** The expected version of the znode. If omitted, any version matches. */
export interface VersionOption {
  readonly version?: number;
}
const VERSION_OPTION: KnownOptions<VersionOption> = { version: 'whole' };

/** The result of a `create` in a transaction. */
export interface CreatedInTransaction {
  /** The actual path, including the sequence number of a sequential znode. */
  readonly path: string;
  /** Omitted by some servers, such as ZooKeeper 3.8. */
  readonly stat: Stat | undefined;
}

/**
 * A builder for several writes that are applied atomically:
 *
 *     const [made, stat] = await client.multi().create('/a', 'x').setData('/b', 'y').commit();
 *
 * The result type is a tuple with one element per operation.
 */
export class Transaction<Results extends readonly unknown[] = []> {
  readonly #ports: TransactionPorts;
  readonly #operations: MultiOperation[] = [];
  readonly #paths: string[] = [];

  constructor(ports: TransactionPorts) {
    this.#ports = ports;
  }

  /** Creates a znode; its result is a `CreatedInTransaction`. */
  create(
    path: string,
    data: Uint8Array | string | null = null,
    options: ZnodeOptions = NO_OPTIONS,
  ): Transaction<[...Results, CreatedInTransaction]> {
    checkOptions(options, ZNODE_OPTIONS);
    return this.#add(path, createQuery(this.#ports.chroot, path, data, options));
  }

  /** Deletes a znode; its result is undefined. */
  delete(path: string, options: VersionOption = NO_OPTIONS): Transaction<[...Results, undefined]> {
    return this.#add(path, { opCode: OpCode.delete, request: this.#versioned(path, options) });
  }

  /** Sets the data of a znode; its result is the new Stat. */
  setData(
    path: string,
    data: Uint8Array | string | null,
    options: VersionOption = NO_OPTIONS,
  ): Transaction<[...Results, Stat]> {
    const { path: outside, version } = this.#versioned(path, options);
    const request = { path: outside, data: toBytes(data), version };
    return this.#add(path, { opCode: OpCode.setData, request });
  }

  /** Requires that the znode exists and, if given, has this version; its result is undefined. */
  check(path: string, options: VersionOption = NO_OPTIONS): Transaction<[...Results, undefined]> {
    return this.#add(path, { opCode: OpCode.check, request: this.#versioned(path, options) });
  }

  /**
   * Sends the transaction. If an operation fails, none is applied and the promise rejects with a
   * `TransactionError`.
   *
   * @returns one result per operation, in order
   */
  async commit(options: RequestOptions = NO_OPTIONS): Promise<Results> {
    const answers = await this.#ports.submit(this.#operations, options);
    const failure = findFailure(answers);
    if (failure !== undefined) {
      throw new TransactionError(failure.index, failure.error, this.#paths[failure.index]);
    }
    if (answers.length !== this.#operations.length) {
      const message = `${answers.length} results for ${this.#operations.length} operations`;
      throw new ClientError('protocolViolation', { operation: 'multi', message });
    }
    return answers.map((answer) => this.#resultOf(answer)) as readonly unknown[] as Results;
  }

  #add<More>(path: string, operation: MultiOperation): Transaction<[...Results, More]> {
    this.#operations.push(operation);
    this.#paths.push(path);
    return this as Transaction<readonly unknown[]> as Transaction<[...Results, More]>;
  }

  #versioned(path: string, options: VersionOption): { path: string; version: number } {
    checkOptions(options, VERSION_OPTION);
    return { path: this.#ports.chroot.outside(path), version: options.version ?? -1 };
  }

  #resultOf(answer: MultiResult): CreatedInTransaction | Stat | undefined {
    const stat = 'stat' in answer ? answer.stat : undefined;
    return 'path' in answer ? { path: this.#ports.chroot.inside(answer.path), stat } : stat;
  }
}
