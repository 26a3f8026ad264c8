/** The reasons to pause reading from a connection, as bits. Reading resumes when none is left. */
export const Hold = {
  /** The handshake has to be answered first. */
  handshake: 1,
  /** The client is not reading its replies. */
  output: 2,
  /** It has too many outstanding requests. */
  outstanding: 4,
  /** Too much is proposed and not applied, by all clients together. */
  proposals: 8,
  /** The connection is closing. */
  ending: 16,
  /** All clients together have too many outstanding requests, and this one has some. */
  crowd: 32,
  /** It has a pending reconfig, whose outcome affects its next requests. */
  reconfig: 64,
  /** The buffers of disconnected clients have yet to be freed. */
  memory: 128,
} as const;

/** The reasons that the client cannot influence. */
export const HELD_BY_SERVER =
  Hold.handshake | Hold.outstanding | Hold.proposals | Hold.crowd | Hold.reconfig | Hold.memory;
