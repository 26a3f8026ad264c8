import { whenAborted } from '../abort-listeners.ts';
import { writeRequestHeader, type JuteReader, type JuteWriter } from '@bellwether/protocol';
import { ClientError, codeOf, type ClientErrorCode, type ClientErrorDetails } from '../errors.ts';
import type { Chroot } from '../paths.ts';

/** Server errors that leave the outcome of a write unknown. */
const UNDECIDED: ReadonlySet<ClientErrorCode> = new Set<ClientErrorCode>([
  'connectionLoss',
  'operationTimeout',
  'requestTimeout',
  'systemError',
  'runtimeInconsistency',
]);

/** The lowest request size limit that a server can have. */
const SERVER_LIMIT_BYTES_MIN = 1024;

/** Encodes one kind of request and decodes its reply. */
export interface Operation<Query, Result> {
  readonly name: string;
  readonly opCode: number;
  /** A read can be sent again after its reply was lost; a write then has an unknown outcome. */
  readonly kind: 'read' | 'write';
  write(writer: JuteWriter, query: Query): void;
  /** Throws a ClientError if the reply reports a failure. */
  read(reader: JuteReader, chroot: Chroot): Result;
  /** Converts a server error to a result; for example, `exists` returns null for `noNode`. */
  readonly resultOfError?: (error: number) => Result | undefined;
}

/** Receives the server's result code before the caller, which may have stopped waiting. */
export type OnAnswer = (error: number, caller: 'waits' | 'gone') => void;

/** An operation with its arguments. */
export interface RequestSubject<Query, Result> {
  readonly operation: Operation<Query, Result>;
  readonly query: Query;
  /** The client path, for error messages. */
  readonly path: string | undefined;
  /** The server path, if the request sets a watch. */
  readonly watchedPath?: string | undefined;
  readonly onAnswer?: OnAnswer | undefined;
}

/** The session's untyped view of a request. */
export interface SessionRequest {
  readonly deadlineMs: number;
  /** The request's id on the connection that it was sent on. */
  xid: number;
  /** Send time, or 0 if it has not been sent. */
  sentMs: number;
  /** Encoded size. */
  bytes: number;
  /** If its connection is lost, it waits for the next one to learn its outcome. */
  acceptsLateReply: boolean;
  readonly isSettled: boolean;
  /** Reads can be sent again. */
  readonly isRead: boolean;
  readonly watchedPath: string | undefined;
  /** Writes the header and body, without the length prefix. */
  encode(writer: JuteWriter): void;
  /** Decodes the reply body and settles the request. Throws if the reply is malformed. */
  answer(error: number, reader: JuteReader, chroot: Chroot): void;
  fail(error: Error): void;
  /** Fails with a client-side error. A write that has been sent is indeterminate. */
  failWith(code: ClientErrorCode, cause?: unknown, why?: string): void;
}

/** One request, from its submission to its outcome. */
export class Request<Query, Result> implements SessionRequest {
  readonly deadlineMs: number;
  xid = 0;
  sentMs = 0;
  bytes = 0;
  acceptsLateReply = false;
  isSettled = false;
  readonly #subject: RequestSubject<Query, Result>;
  readonly #resolve: (result: Result) => void;
  readonly #reject: (error: Error) => void;
  readonly #stopListening: (() => void) | undefined;

  constructor(
    subject: RequestSubject<Query, Result>,
    deadlineMs: number,
    signal: AbortSignal | undefined,
    resolve: (result: Result) => void,
    reject: (error: Error) => void,
  ) {
    this.#subject = subject;
    this.deadlineMs = deadlineMs;
    this.#resolve = resolve;
    this.#reject = reject;
    if (signal === undefined) return;
    this.#stopListening = whenAborted(signal, () => this.failWith('aborted', signal.reason));
  }

  get isRead(): boolean {
    return this.#subject.operation.kind === 'read';
  }

  get watchedPath(): string | undefined {
    return this.#subject.watchedPath;
  }

  encode(writer: JuteWriter): void {
    const { operation, query } = this.#subject;
    writeRequestHeader(writer, this.xid, operation.opCode);
    operation.write(writer, query);
  }

  answer(error: number, reader: JuteReader, chroot: Chroot): void {
    const { operation, onAnswer } = this.#subject;
    onAnswer?.(error, this.isSettled ? 'gone' : 'waits');
    if (this.isSettled) return;
    if (error !== 0) return this.#answerError(error);
    let result: Result;
    try {
      result = operation.read(reader, chroot);
    } catch (failure) {
      if (!(failure instanceof ClientError)) throw failure;
      return this.fail(failure);
    }
    this.succeed(result);
  }

  succeed(result: Result): void {
    if (this.isSettled) return;
    this.#settle();
    this.#resolve(result);
  }

  fail(error: Error): void {
    if (this.isSettled) return;
    this.#settle();
    this.#reject(error);
  }

  failWith(code: ClientErrorCode, cause?: unknown, why?: string): void {
    this.#failAs(code, { indeterminate: this.sentMs !== 0 && !this.isRead, cause, why });
  }

  #answerError(error: number): void {
    const result = this.#subject.operation.resultOfError?.(error);
    if (result !== undefined) return this.succeed(result);
    const code = codeOf(error);
    // Our writes are well formed, so this is Bellwether rejecting an oversized request.
    if (code === 'marshallingError' && !this.isRead && this.bytes > SERVER_LIMIT_BYTES_MIN) {
      const why = `the request has ${this.bytes} bytes, more than the server's jute.maxbuffer`;
      return this.#failAs('tooLarge', { number: error, why });
    }
    this.#failAs(code, { indeterminate: !this.isRead && UNDECIDED.has(code), number: error });
  }

  #failAs(code: ClientErrorCode, details: ClientErrorDetails): void {
    const { operation, path } = this.#subject;
    this.fail(new ClientError(code, { operation: operation.name, path, ...details }));
  }

  #settle(): void {
    this.isSettled = true;
    this.#stopListening?.();
  }
}

/** Submits an internal request, which has no path and cannot be aborted. */
export function submitOwn<Query, Result>(
  queue: { submit(request: SessionRequest): void },
  operation: Operation<Query, Result>,
  query: Query,
  deadlineMs: number,
): Promise<Result> {
  const subject = { operation, query, path: undefined };
  return new Promise((resolve, reject) => {
    queue.submit(new Request(subject, deadlineMs, undefined, resolve, reject));
  });
}
