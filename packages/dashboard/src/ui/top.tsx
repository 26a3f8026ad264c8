import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { Button } from './button.tsx';
import { chooseScheme, currentScheme } from './scheme.ts';

/** Defined by vite.config.ts: false if the playground is built without the dashboard. */
declare const HAS_DASHBOARD: boolean;

interface TopProps {
  readonly page: 'dashboard' | 'playground';
  /** Shown on the right, before the colour scheme switch. */
  readonly children?: ComponentChildren;
}

/** The header of both pages. */
export function Top({ page, children }: TopProps) {
  const current = (name: TopProps['page']) => (name === page ? 'page' : undefined);
  return (
    <header class="top">
      <div class="top-brand">
        <img src="./bellwether.svg" alt="" />
        <span>Bellwether</span>
      </div>
      {HAS_DASHBOARD && (
        <nav class="top-pages" aria-label="Pages">
          <a href="./index.html" aria-current={current('dashboard')}>
            Dashboard
          </a>
          <a href="./playground.html" aria-current={current('playground')}>
            Playground
          </a>
        </nav>
      )}
      <div class="top-rest">
        {children}
        <SchemeSwitch />
      </div>
    </header>
  );
}

function SchemeSwitch() {
  const [scheme, setScheme] = useState(currentScheme);
  const other = scheme === 'dark' ? 'light' : 'dark';
  const change = (): void => {
    chooseScheme(other);
    setScheme(other);
  };
  return (
    <Button kind="quiet" label={`Switch to ${other} mode`} onClick={change}>
      <svg width="16" height="16" viewBox="0 0 16 16" aria-hidden="true">
        <circle cx="8" cy="8" r="6.5" fill="none" stroke="currentColor" stroke-width="1.5" />
        <path d="M8 1.5a6.5 6.5 0 0 1 0 13z" fill="currentColor" />
      </svg>
    </Button>
  );
}
