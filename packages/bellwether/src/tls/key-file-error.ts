/** A file of keys or certificates that is of no use as it is: one sentence, with what to do. */
export class KeyFileError extends Error {
  override readonly name = 'KeyFileError';
  readonly file: string;
  /** What is wrong. */
  readonly what: string;
  readonly advice: string;

  constructor(file: string, what: string, advice: string) {
    super(`${file}: ${what}: ${advice}`);
    this.file = file;
    this.what = what;
    this.advice = advice;
  }
}
