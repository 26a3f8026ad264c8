/** The reason why bytes could not be decoded or encoded. */
export const ProtocolErrorCode = {
  /** A field extends past the end of its frame. */
  truncated: 'truncated',
  /** A length or count is negative, or more than the rest of the frame can hold. */
  badLength: 'badLength',
  /** A required string is null. */
  missingString: 'missingString',
  /** A multi contains an operation that is not allowed there. */
  badOperation: 'badOperation',
  /** The output exceeds the writer's limit. */
  tooLong: 'tooLong',
} as const;
export type ProtocolErrorCode = (typeof ProtocolErrorCode)[keyof typeof ProtocolErrorCode];

/**
 * Thrown for malformed input and for oversized output. Retrying the same bytes cannot help: the
 * server replies MARSHALLINGERROR or closes the connection.
 */
export class ProtocolError extends Error {
  readonly code: ProtocolErrorCode;

  constructor(code: ProtocolErrorCode, message: string) {
    super(message);
    this.name = 'ProtocolError';
    this.code = code;
  }
}
