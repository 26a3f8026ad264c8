import { vi } from 'vitest';
import type { AppLogger } from '../../../src/app/log.ts';
import { type Outcome, outcomeOf } from '../../support/outcome.ts';

export function logInto(lines: string[]): AppLogger {
  const at = (level: string) => (text: string) => void lines.push(`${level} ${text}`);
  return { info: at('info'), warn: at('warn'), error: at('error') };
}

/** Runs `bellwether health` against an application. */
export function healthOf(app: {
  name: string;
  discovery: string[];
  secret: string;
}): Promise<Outcome> {
  vi.stubEnv('BELLWETHER_SECRET', app.secret);
  return outcomeOf('health', '--discovery', app.discovery.join(), '--name', app.name).finally(() =>
    vi.unstubAllEnvs(),
  );
}
