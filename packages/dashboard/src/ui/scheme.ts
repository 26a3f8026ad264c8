/* Storage key of the user's colour scheme, which overrides the system's. */
const KEY = 'bellwether-scheme';

export type Scheme = 'light' | 'dark';

function chosen(): Scheme | undefined {
  try {
    const kept = localStorage.getItem(KEY);
    return kept === 'light' || kept === 'dark' ? kept : undefined;
  } catch {
    // Storage is disabled, or the page was opened from a file.
    return undefined;
  }
}

export function currentScheme(): Scheme {
  return chosen() ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light');
}

/** Call before the first render. */
export function applyScheme(): void {
  const scheme = chosen();
  if (scheme !== undefined) document.documentElement.dataset['scheme'] = scheme;
}

export function chooseScheme(scheme: Scheme): void {
  document.documentElement.dataset['scheme'] = scheme;
  try {
    localStorage.setItem(KEY, scheme);
  } catch {
    // Without storage, the choice lasts until the page is closed.
  }
}
