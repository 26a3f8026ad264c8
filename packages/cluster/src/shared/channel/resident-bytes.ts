/** The resident memory of this process; undefined without a free file descriptor, which Linux needs. */
export function residentBytes(): number | undefined {
  try {
    return process.memoryUsage.rss();
  } catch {
    return undefined;
  }
}
