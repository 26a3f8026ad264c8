/** 1: the command failed. 2: invalid arguments or configuration. 3: the same for `health`. */
export type FailureCode = 1 | 2 | 3;

/** An error that the user can correct. Only its message is shown, without a stack trace. */
export class UserError extends Error {
  override readonly name = 'UserError';
  readonly exitCode: FailureCode;

  constructor(message: string, exitCode: FailureCode = 1) {
    super(message);
    this.exitCode = exitCode;
  }
}
