/** The descriptor of a consensus process for its end of the channel. */
export const SERVICE_FD = 3;
