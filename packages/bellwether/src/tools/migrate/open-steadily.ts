const ATTEMPTS_MAX = 20;

/**
 * Opens files that a running node may be changing. It adds, fills and removes segments while they
 * are read, which looks like damage; but real damage is at the same place the next time.
 *
 * @throws what `open` has thrown twice in a row, or at the last attempt
 */
export function openSteadily<Opened>(open: () => Opened): Opened {
  let before: string | undefined;
  for (let attempt = 1; ; attempt += 1) {
    try {
      return open();
    } catch (error) {
      if (String(error) === before || attempt === ATTEMPTS_MAX) throw error;
      before = String(error);
    }
  }
}
