/** An unusable key or certificate file, with the remedy. */
export class KeyFileError extends Error {
  override readonly name = 'KeyFileError';
  readonly file: string;
  readonly what: string;
  readonly advice: string;

  constructor(file: string, what: string, advice: string) {
    super(`${file}: ${what}: ${advice}`);
    this.file = file;
    this.what = what;
    this.advice = advice;
  }
}

/** The file is missing or forbidden, so nothing is known about its contents. */
export class UnreadableKeyFile extends KeyFileError {}
