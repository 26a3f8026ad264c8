/** Marks a change as intended: a page cannot send it to another origin without a preflight. */
export const CHANGE_HEADER = 'x-bellwether-change';

/** A second login in the form of `Authorization`, for a caller with a digest and a SASL user. */
export const SASL_HEADER = 'x-bellwether-sasl';
