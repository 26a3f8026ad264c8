import { UserError } from './user-error.ts';

/** Why somebody does not get what was asked for, in words that help. */
export class Refusal extends Error {
  readonly httpStatus: number;

  constructor(httpStatus: number, message: string) {
    super(message);
    this.httpStatus = httpStatus;
  }
}

/** What went wrong, as a person can use it. */
export function refusalFrom(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  if (error instanceof UserError) return new Refusal(409, error.message);
  if (!(error instanceof Error)) return new Refusal(500, String(error));
  return new Refusal(500, error.message);
}
