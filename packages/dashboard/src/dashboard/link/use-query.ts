import { useCallback, useEffect, useRef, useState } from 'preact/hooks';

export interface QueryState<Answer> {
  /** The latest result, which is kept while reloading. */
  readonly answer: Answer | undefined;
  readonly error: string | undefined;
  /** Reloads now. */
  readonly reload: () => void;
}

/**
 * Loads data on mount and whenever one of `dependencies` changes.
 *
 * @param everyMs polling interval while the page is visible; undefined disables polling
 */
export function useQuery<Answer>(
  ask: () => Promise<Answer>,
  dependencies: readonly unknown[],
  everyMs?: number,
): QueryState<Answer> {
  const [state, setState] = useState<Pick<QueryState<Answer>, 'answer' | 'error'>>(NOTHING);
  const newest = useRef(0);
  const isLoading = useRef(false);
  const reload = useCallback(() => {
    const number = ++newest.current;
    isLoading.current = true;
    const show = (next: typeof state): void => {
      // Ignore a response that a later request has superseded.
      if (number !== newest.current) return;
      isLoading.current = false;
      setState(next);
    };
    ask().then(
      (answer) => show({ answer, error: undefined }),
      (error: unknown) => show({ answer: undefined, error: (error as Error).message }),
    );
  }, dependencies);
  useEffect(() => {
    reload();
    const reloadIfVisible = (): void => {
      // A slow node gets no further polls until it has answered.
      if (!document.hidden && !isLoading.current) reload();
    };
    const timer = everyMs === undefined ? undefined : setInterval(reloadIfVisible, everyMs);
    document.addEventListener('visibilitychange', reloadIfVisible);
    return () => {
      clearInterval(timer);
      document.removeEventListener('visibilitychange', reloadIfVisible);
      newest.current++;
    };
  }, [reload, everyMs]);
  return { ...state, reload };
}

const NOTHING = { answer: undefined, error: undefined };
