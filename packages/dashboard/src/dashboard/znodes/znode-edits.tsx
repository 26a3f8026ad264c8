import { useState } from 'preact/hooks';
import { Button, Notice } from '../../ui/index.ts';
import type { ApiClient } from '../link/api-client.ts';
import type { ZnodeShown } from '../link/messages.ts';
import { textIn } from '../parts/form.ts';
import { hrefOf } from '../route.ts';
import { base64Of } from './data-text.ts';
import { childOf, parentOf } from './paths.ts';

interface ZnodeEditsProps {
  readonly api: ApiClient;
  readonly znode: ZnodeShown;
  /** Called when the children of this path have changed. */
  readonly onChanged: (path: string) => void;
}

/** Controls for creating a child and deleting the znode. */
export function ZnodeEdits({ api, znode, onChanged }: ZnodeEditsProps) {
  const { path, stat } = znode;
  const [error, setError] = useState<string>();
  const [isConfirmed, setIsConfirmed] = useState(false);
  const edit = async (body: object, changed: string): Promise<void> => {
    try {
      const made = await api.change<{ path: string }>('edit', body);
      setError(undefined);
      onChanged(changed);
      location.hash = hrefOf('znodes', changed === path ? made.path : changed);
    } catch (refused) {
      setError((refused as Error).message);
    }
  };
  const create = (event: SubmitEvent): void => {
    event.preventDefault();
    const form = new FormData(event.currentTarget as HTMLFormElement);
    const data = textIn(form, 'data');
    const child = childOf(path, textIn(form, 'name'));
    void edit({ edit: 'create', path: child, data: base64Of(data) }, path);
  };
  const remove = (): void => {
    if (!isConfirmed) return setIsConfirmed(true);
    void edit({ edit: 'delete', path, version: stat.version }, parentOf(path));
  };
  return (
    <div class="stack">
      {error !== undefined && (
        <Notice tone="bad" live>
          {error}
        </Notice>
      )}
      {znode.owner === null && (
        <form class="row" onSubmit={create}>
          <input name="name" aria-label="Name of the new child" placeholder="New child" required />
          <input name="data" aria-label="Data of the new child" placeholder="Data" />
          <Button type="submit">Create</Button>
        </form>
      )}
      {path !== '/' && stat.numChildren === 0 && (
        <div>
          <Button kind="danger" onClick={remove}>
            {isConfirmed ? `Yes, delete ${path}` : 'Delete'}
          </Button>
        </div>
      )}
    </div>
  );
}
