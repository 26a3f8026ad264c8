import { UserError } from './user-error.ts';

/** A rejected request, with an HTTP status and a message for the caller. */
export class Refusal extends Error {
  readonly httpStatus: number;

  constructor(httpStatus: number, message: string) {
    super(message);
    this.httpStatus = httpStatus;
  }
}

/** Converts any error to a Refusal. */
export function refusalFrom(error: unknown): Refusal {
  if (error instanceof Refusal) return error;
  if (error instanceof UserError) return new Refusal(409, error.message);
  if (!(error instanceof Error)) return new Refusal(500, String(error));
  return new Refusal(500, error.message);
}
