/*
 * A bundled program has no files beside it, so the published package starts the consensus thread
 * from a source string, which scripts/build/thread-source.mjs generates. A checkout starts the
 * compiled file instead, so that it never runs an outdated string.
 *
 * The nearest package.json decides what the import below means. The one in this directory selects
 * the file. It is not published, which leaves the package's own, and that selects the string.
 */
export { startThread } from '#start-thread';
