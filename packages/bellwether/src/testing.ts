/** Real nodes inside a test's process, with faults on demand. See docs/guides/testing.md. */
export * from '#testing';
