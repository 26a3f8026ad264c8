/*
 * Modes for new files and directories: data includes session passwords and znodes that ACLs hide.
 * They apply at creation only, so whatever exists keeps its mode.
 */
export const PRIVATE_FILE = { mode: 0o600 } as const;
export const PRIVATE_DIRECTORY = { mode: 0o700 } as const;
