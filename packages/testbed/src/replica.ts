import type { Command } from './commands.ts';
import { ManagedProcess, type ProcessOptions, type Signal } from './managed-process.ts';
import { TaskChannel, type TaskTable } from './tasks.ts';

export interface ReplicaOptions extends ProcessOptions {
  /** Tasks that the replica may call in this process. */
  readonly parentTasks?: object;
}

/** A Node.js program that calls `serveTasks`, across restarts. By default its output is printed. */
export class Replica<Tasks extends TaskTable<Tasks>> extends ManagedProcess {
  readonly #parentTasks: object | undefined;
  #channel: TaskChannel<Tasks> | undefined;

  constructor(command: Command, options: ReplicaOptions) {
    super(command, { outputTo: 'parent', ...options, hasChannel: true });
    this.#parentTasks = options.parentTasks;
  }

  override start(): void {
    super.start();
    this.#channel = new TaskChannel(this.process!.child, this.#parentTasks);
  }

  /** A replica is one process. Searching for others would delay a signal whose effect is timed. */
  override signal(signal: Signal): void {
    super.signal(signal, 'main');
  }

  /** Runs a task in the replica, as soon as that serves tasks. @throws TaskError */
  readonly ask: TaskChannel<Tasks>['ask'] = (task, ...args) => {
    if (this.#channel === undefined) throw new Error(`start ${this.name} before calling ${task}`);
    return this.#channel.ask(task, ...args);
  };

  protected override onExit(): void {
    super.onExit();
    this.#channel?.onExit(this.describeExit());
  }
}
