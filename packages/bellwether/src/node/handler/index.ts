/** The public names for the probes, metrics and dashboard of a node without an application. */
export type { DashboardAccess } from './access.ts';
export { createHandler, type HandlerOptions, type HandlerSource } from './create-handler.ts';
export type { Handler } from './handler.ts';
