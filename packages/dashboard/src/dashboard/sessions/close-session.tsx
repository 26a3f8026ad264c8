import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { Button, Notice } from '../../ui/index.ts';
import type { ApiClient } from '../link/api-client.ts';
import { useStore } from '../link/store.ts';

export interface SessionToClose {
  readonly id: number;
  readonly name: string;
  /** What else identifies the client, such as its address. */
  readonly client: string | null;
}

export interface SessionCloser {
  /** Asks for confirmation first. Undefined if the user may not close sessions. */
  readonly close: ((session: SessionToClose) => void) | undefined;
  /** The dialog and the outcome. */
  readonly view: ComponentChildren;
}

/** The dialog keeps the session that was chosen, whoever holds its lock by the time it is confirmed. */
export function useSessionCloser(api: ApiClient, onClosed: () => void): SessionCloser {
  const mayClose = useStore(api.who)?.changes === null;
  const [chosen, setChosen] = useState<SessionToClose>();
  const [closed, setClosed] = useState<string>();
  const confirm = async ({ id, name }: SessionToClose): Promise<void> => {
    await api.change('session', { id });
    setChosen(undefined);
    setClosed(name);
    onClosed();
  };
  const view = (
    <>
      {closed !== undefined && <Notice live>Session {closed} is closed.</Notice>}
      {chosen !== undefined && (
        <Confirmation session={chosen} onConfirm={confirm} onCancel={() => setChosen(undefined)} />
      )}
    </>
  );
  return { close: mayClose ? setChosen : undefined, view };
}

interface ConfirmationProps {
  readonly session: SessionToClose;
  readonly onConfirm: (session: SessionToClose) => Promise<void>;
  readonly onCancel: () => void;
}

function Confirmation({ session, onConfirm, onCancel }: ConfirmationProps) {
  const dialog = useRef<HTMLDialogElement>(null);
  const [refusal, setRefusal] = useState<string>();
  useEffect(() => dialog.current?.showModal(), []);
  const confirm = (): void => {
    onConfirm(session).catch((error: Error) => setRefusal(error.message));
  };
  const title = `Close session ${session.name}?`;
  return (
    <dialog ref={dialog} class="dialog" aria-label={title} onClose={onCancel}>
      <div class="form">
        <h2>{title}</h2>
        {session.client !== null && <p class="mono user-text">{session.client}</p>}
        <p>
          This releases all its locks and deletes all its ephemeral znodes. Its client is not
          stopped, and may keep working until it notices.
        </p>
        {refusal !== undefined && (
          <Notice tone="bad" live>
            {refusal}
          </Notice>
        )}
        <div class="row">
          <Button onClick={() => dialog.current?.close()}>Cancel</Button>
          <Button kind="danger" onClick={confirm}>
            Confirm close
          </Button>
        </div>
      </div>
    </dialog>
  );
}
