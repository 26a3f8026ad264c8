/** Returns the reason why a test cannot listen on 127.0.0.2 and above, or undefined. */
export function whyNoLoopbackAliases(): string | undefined {
  const hasAll = process.platform === 'linux' || process.platform === 'win32';
  return hasAll ? undefined : `on ${process.platform}, 127.0.0.1 is the only loopback address`;
}
