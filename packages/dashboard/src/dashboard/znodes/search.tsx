import { useEffect, useState } from 'preact/hooks';
import { count } from '../format.ts';
import type { ApiClient } from '../link/api-client.ts';
import type { SearchResult } from '../link/messages.ts';
import { hrefOf } from '../route.ts';

/** Debounce delay for typing. */
const PAUSE_MS = 250;

interface SearchProps {
  readonly api: ApiClient;
  /** The search covers only descendants of this path. */
  readonly under: string;
}

export function Search({ api, under }: SearchProps) {
  const [text, setText] = useState('');
  const [found, setFound] = useState<SearchResult | string>();
  useEffect(() => {
    setFound(undefined);
    if (text === '') return undefined;
    let isWanted = true;
    const show = (result: SearchResult | string): void => {
      if (isWanted) setFound(result);
    };
    const timer = setTimeout(() => {
      const answer = api.get<SearchResult>('search', { path: under, text });
      answer.then(show, (error: Error) => show(error.message));
    }, PAUSE_MS);
    return () => {
      isWanted = false;
      clearTimeout(timer);
    };
  }, [api, text]);
  return (
    <div class="search" role="search">
      <input
        type="search"
        aria-label={`Search names below ${under}`}
        placeholder={under === '/' ? 'Search names' : `Search names below ${under}`}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      {found !== undefined && <Found found={found} onChosen={() => setText('')} />}
    </div>
  );
}

interface FoundProps {
  readonly found: SearchResult | string;
  readonly onChosen: () => void;
}

function Found({ found, onChosen }: FoundProps) {
  if (typeof found === 'string') return <p role="status">{found}</p>;
  const { paths, looked, complete } = found;
  const scope = `${count(looked)} znodes searched`;
  return (
    <>
      <p class="muted" role="status">
        {paths.length === 0 ? 'Nothing found' : `${count(paths.length)} found`}
        {complete ? '' : ', there may be more'} · {scope}
      </p>
      <ul class="found">
        {paths.map((path) => (
          <li key={path}>
            <a href={hrefOf('znodes', path)} onClick={onChosen}>
              {path}
            </a>
          </li>
        ))}
      </ul>
    </>
  );
}
