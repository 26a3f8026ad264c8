/**
 * The service of a node without its sockets and timers, for the simulator, and the types of
 * the JSON that it sends to the dashboard.
 *
 * @internal
 */
export * from '#internal';
