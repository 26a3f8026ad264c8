/**
 * Calls between a process and its child. This is a separate entry point, so that a child whose
 * memory or start is measured loads nothing else of the testbed.
 */

/** The functions that one process offers to the other. Arguments and results are cloned. */
export type TaskTable<Tasks> = { readonly [Name in keyof Tasks]: (...args: never[]) => unknown };

/** A failed call, with the `code` of the task's error, or 'EXITED' if its process has ended. */
export type TaskError = Error & { readonly code: unknown };

type Call = { readonly task: string; readonly args: readonly unknown[] };
type Reply = { readonly result: unknown } | { readonly message: string; readonly code: unknown };
type Message = { readonly id: number } & (Call | Reply);

/** A child process, or `process` in the child. */
interface Port {
  send?(message: Message, onSent: () => void): unknown;
  on(event: 'message', listener: (message: Message) => void): unknown;
}

/** One end of a channel. It calls the other end's `Tasks`, any number at a time. */
export class TaskChannel<Tasks extends TaskTable<Tasks>> {
  readonly #port: Port;
  readonly #waiting = new Map<number, (reply: Reply) => void>();
  #calls = 0;
  #exit: Reply | undefined;

  /** @param ownTasks what the other end may call; its earlier calls wait for this constructor */
  constructor(port: Port, ownTasks: object = {}) {
    this.#port = port;
    port.on('message', ({ id, ...message }) => {
      if ('task' in message) void run(ownTasks, message).then((it) => this.#send({ id, ...it }));
      else this.#waiting.get(id)?.(message);
    });
  }

  /** @throws TaskError */
  async ask<Task extends keyof Tasks & string>(
    task: Task,
    ...args: Parameters<Tasks[Task]>
  ): Promise<Awaited<ReturnType<Tasks[Task]>>> {
    const id = (this.#calls += 1);
    this.#send({ id, task, args });
    const reply =
      this.#exit ?? (await new Promise<Reply>((resolve) => this.#waiting.set(id, resolve)));
    this.#waiting.delete(id);
    if ('result' in reply) return reply.result as never;
    throw Object.assign(new Error(`${task}: ${reply.message}`), { code: reply.code });
  }

  /** Rejects all pending and later calls with this message. */
  onExit(message: string): void {
    this.#exit = { message, code: 'EXITED' };
    for (const settle of this.#waiting.values()) settle(this.#exit);
  }

  #send(message: Message): void {
    // Sending fails only when the other process has ended, which `onExit` reports.
    this.#port.send?.(message, () => undefined);
  }
}

async function run(tasks: object, { task, args }: Call): Promise<Reply> {
  try {
    const table = tasks as Record<string, (...args: readonly unknown[]) => unknown>;
    return { result: await table[task]!(...args) };
  } catch (error) {
    return { message: String(error), code: (error as Partial<TaskError> | undefined)?.code };
  }
}

/** Runs the tasks that the parent asks for, and exits when the parent does. */
export function serveTasks(tasks: object): void {
  process.on('disconnect', () => process.exit());
  void new TaskChannel(process, tasks);
}
