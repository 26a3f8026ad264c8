import { useRef, useState } from 'preact/hooks';
import { Button, Notice } from '../ui/index.ts';
import type { ApiClient } from './link/api-client.ts';
import { useStore } from './link/store.ts';
import { textIn } from './parts/form.ts';

/** The login. The user's identity decides which znodes can be read and changed. */
export function Login({ api }: { readonly api: ApiClient }) {
  const dialog = useRef<HTMLDialogElement>(null);
  const who = useStore(api.who);
  const [error, setError] = useState<string>();
  const names = who?.identities.filter(({ scheme }) => scheme !== 'ip' && scheme !== 'super') ?? [];
  const isSuper = who?.identities.some(({ scheme }) => scheme === 'super') === true;
  const logIn = async (user: string, password: string): Promise<void> => {
    try {
      await api.logIn(user, password);
      setError(undefined);
      dialog.current?.close();
    } catch (refused) {
      setError((refused as Error).message);
    }
  };
  const submit = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    void logIn(textIn(form, 'user'), textIn(form, 'password'));
  };
  if (api.isLoggedIn) {
    const [first] = names;
    return (
      <Button kind="quiet" label="Log out" onClick={() => void api.logOut()}>
        {first?.id ?? 'unknown user'}
        {isSuper && ' (super user)'}
      </Button>
    );
  }
  return (
    <>
      <Button kind="quiet" onClick={() => dialog.current?.showModal()}>
        Log in
      </Button>
      <dialog ref={dialog} class="dialog" aria-labelledby="login-title">
        <form class="form" onSubmit={submit}>
          <h2 id="login-title">Log in</h2>
          <p class="muted">
            Use a digest or SASL account. ACLs decide which znodes it can see; an account without
            permissions sees only public znodes.
          </p>
          <label>
            User
            <input name="user" autocomplete="username" required />
          </label>
          <label>
            Password
            <input name="password" type="password" autocomplete="current-password" />
          </label>
          {error !== undefined && (
            <Notice tone="bad" live>
              {error}
            </Notice>
          )}
          <div class="row">
            <Button kind="main" type="submit">
              Log in
            </Button>
            <Button onClick={() => dialog.current?.close()}>Cancel</Button>
          </div>
        </form>
      </dialog>
    </>
  );
}
