import { useState } from 'preact/hooks';

export interface Change {
  /** `running` means that the request is in flight. */
  readonly phase: 'idle' | 'running' | 'done' | 'failed';
  /** The result or error message. */
  readonly text: string;
  readonly run: (work: () => Promise<string>) => void;
}

export function useChange(): Change {
  const [state, setState] = useState<Pick<Change, 'phase' | 'text'>>({ phase: 'idle', text: '' });
  const run = (work: () => Promise<string>): void => {
    setState({ phase: 'running', text: '' });
    work().then(
      (text) => setState({ phase: 'done', text }),
      (error: Error) => setState({ phase: 'failed', text: error.message }),
    );
  };
  return { ...state, run };
}
