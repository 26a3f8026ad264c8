// The page. It has no scripts.
import type { Entry } from './book.ts';
import { MESSAGE_LENGTH_MAX, NAME_LENGTH_MAX } from './form.ts';

const STYLE = `
  :root { color-scheme: light dark; font: 16px/1.5 system-ui, sans-serif; }
  body { max-width: 38rem; margin: 2rem auto; padding: 0 1rem; overflow-wrap: anywhere; }
  header { display: flex; flex-wrap: wrap; gap: 0 1rem; align-items: baseline; }
  h1 { margin: 0 auto 0 0; }
  form, article { margin: 1rem 0; padding: 1rem; border: 1px solid #8886; border-radius: 8px; }
  form, label { display: grid; gap: 0.25rem; }
  form { gap: 0.75rem; background: #8881; }
  input, textarea, button { font: inherit; min-width: 0; }
  input[type='text'], textarea { padding: 0.4rem; border: 1px solid #888; border-radius: 4px; }
  textarea { resize: vertical; }
  button { justify-self: start; padding: 0.4rem 1.5rem; border: 0; border-radius: 4px;
           background: #1d5fc2; color: white; cursor: pointer; }
  article h2 { display: inline; margin-right: 0.5rem; font-size: 1rem; }
  article p { margin: 0.25rem 0 0; white-space: pre-wrap; }
  article img { display: block; max-width: 100%; max-height: 20rem; margin-top: 0.75rem; }
  time { font-size: 0.875rem; opacity: 0.7; }`;

const escaped = (text: string): string =>
  text.replace(/[&<>"']/g, (character) => `&#${character.charCodeAt(0)};`);

function article({ name, message, picture, time }: Entry): string {
  const image = picture && `<img src="/pictures/${picture}" alt="Picture from ${escaped(name)}">`;
  return `<article>
    <h2>${escaped(name)}</h2>
    <time datetime="${time}">${time.slice(0, 16).replace('T', ' ')} UTC</time>
    <p>${escaped(message)}</p>
    ${image ?? ''}
  </article>`;
}

export const page = (entries: readonly Entry[], server: string): string => `<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>Guestbook</title>
<style>${STYLE}</style>
<header>
  <h1>Guestbook</h1>
  <span>Served by <strong>${escaped(server)}</strong></span>
</header>
<main>
  <form method="post" action="/" enctype="multipart/form-data">
    <label>Name <input type="text" name="name" required maxlength="${NAME_LENGTH_MAX}"></label>
    <label>Message
      <textarea name="message" rows="2" required maxlength="${MESSAGE_LENGTH_MAX}"></textarea>
    </label>
    <label>Picture (optional)
      <input type="file" name="picture" accept="image/png,image/jpeg,image/gif,image/webp">
    </label>
    <button>Sign</button>
  </form>
  ${entries.map(article).toReversed().join('\n') || '<p>Nobody has signed yet.</p>'}
</main>
</html>`;
