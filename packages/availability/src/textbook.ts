/** The inputs of the textbook model. All times in ms. */
export interface TextbookInput {
  readonly heartbeatMs: number;
  readonly electionMs: number;
  readonly synchronisationMs: number;
  /** The period in which one failure is assumed. */
  readonly periodMs: number;
}

/** The results of the textbook model. All times in ms. */
export interface TextbookPrediction {
  /** T_fd. */
  readonly detectionMs: number;
  /** T_fr = T_fd + T_e + T_s. */
  readonly recoveryMs: number;
  /** T_fd + T_fr. */
  readonly downtimeMs: number;
  /** A = 1 - (T_fd + T_fr) / T_total. */
  readonly availability: number;
}

/**
 * The failover budget as textbooks and lecture notes give it: detection takes half a heartbeat
 * interval, T_fd = T_hb / 2; recovery is T_fr = T_fd + T_e + T_s; and A = 1 - (T_fd + T_fr) /
 * T_total. With T_hb = T_e = 1 s, T_s = 2 s and T_total = 100 s: T_fd = 0.5 s, T_fr = 3.5 s, A =
 * 0.96.
 *
 * It is included unchanged for comparison, and has three flaws:
 * - T_fd is counted twice, once on its own and once within T_fr.
 * - Half an interval is the mean age of the last heartbeat when the leader fails. Detection takes a
 *   full timeout from that heartbeat, so the age should be subtracted from the timeout rather than
 *   used as the detection time (see `silenceDetection`).
 * - It assumes one failure per period, whereas the real number follows from the MTBF (`predict`).
 */
export function textbookPrediction(input: TextbookInput): TextbookPrediction {
  const detectionMs = input.heartbeatMs / 2;
  const recoveryMs = detectionMs + input.electionMs + input.synchronisationMs;
  const downtimeMs = detectionMs + recoveryMs;
  return { detectionMs, recoveryMs, downtimeMs, availability: 1 - downtimeMs / input.periodMs };
}
