import { useState } from 'preact/hooks';
import { Button, Choice, Notice } from '../../ui/index.ts';
import { size } from '../format.ts';
import type { ApiClient } from '../link/api-client.ts';
import type { ZnodeShown } from '../link/messages.ts';
import {
  base64Of,
  bestForm,
  bytesOf,
  type DataForm,
  hexOf,
  indented,
  textOf,
} from './data-text.ts';

const FORMS = [
  { value: 'text', text: 'Text' },
  { value: 'json', text: 'JSON' },
  { value: 'hex', text: 'Hex' },
] as const;

interface ZnodeDataProps {
  readonly api: ApiClient;
  readonly znode: ZnodeShown;
  readonly mayEdit: boolean;
  readonly onSaved: () => void;
}

export function ZnodeData({ api, znode, mayEdit, onSaved }: ZnodeDataProps) {
  const [chosen, setChosen] = useState<DataForm>();
  /** The znode as it was when editing began. */
  const [edited, setEdited] = useState<ZnodeShown>();
  const bytes = bytesOf(znode.data ?? '');
  const isWhole = bytes.length === znode.stat.dataLength;
  const text = textOf(bytes);
  if (edited !== undefined) {
    const end = (): void => {
      setEdited(undefined);
      onSaved();
    };
    return <DataEditor api={api} znode={edited} onEnd={end} />;
  }
  const form = chosen ?? bestForm(bytes);
  return (
    <div class="stack">
      <div class="row spread">
        <Choice label="Show the data as" options={FORMS} value={form} onChoose={setChosen} />
        <div class="row">
          {mayEdit && isWhole && text !== undefined && (
            <Button onClick={() => setEdited(znode)}>Edit</Button>
          )}
          {bytes.length > 0 && (
            <Button onClick={() => void save(api, znode.path)}>Save as file</Button>
          )}
        </div>
      </div>
      {bytes.length === 0 ? (
        <p class="muted">No data.</p>
      ) : (
        <pre class="data" tabIndex={0} aria-label="Data">
          {shown(bytes, text, form)}
        </pre>
      )}
      {!isWhole && (
        <p class="muted">
          Showing the first {size(bytes.length)} of {size(znode.stat.dataLength)}. Save as a file to
          get all of it.
        </p>
      )}
    </div>
  );
}

function shown(bytes: Uint8Array, text: string | undefined, form: DataForm): string {
  if (form === 'hex') return hexOf(bytes);
  if (form === 'json') return indented(text ?? '') ?? 'The data is not valid JSON.';
  return text ?? new TextDecoder().decode(bytes);
}

async function save(api: ApiClient, path: string): Promise<void> {
  const url = URL.createObjectURL(new Blob([await api.bytes('data', { path })]));
  const link = document.createElement('a');
  link.href = url;
  link.download = path.slice(path.lastIndexOf('/') + 1) || 'root';
  link.click();
  URL.revokeObjectURL(url);
}

interface EditorProps {
  readonly api: ApiClient;
  readonly znode: ZnodeShown;
  readonly onEnd: () => void;
}

function DataEditor({ api, znode, onEnd }: EditorProps) {
  const [text, setText] = useState(() => textOf(bytesOf(znode.data ?? '')) ?? '');
  const [error, setError] = useState<string>();
  const { path, stat } = znode;
  const submit = (event: Event): void => {
    event.preventDefault();
    const edit = { edit: 'setData', path, data: base64Of(text), version: stat.version };
    api.change('edit', edit).then(onEnd, (refused: Error) => setError(refused.message));
  };
  return (
    <form class="stack" onSubmit={submit}>
      <textarea
        class="data"
        aria-label={`Data of ${path}`}
        rows={12}
        spellcheck={false}
        value={text}
        onInput={({ currentTarget }) => setText(currentTarget.value)}
      />
      {error !== undefined && (
        <Notice tone="bad" live>
          {error}
        </Notice>
      )}
      <div class="row">
        <Button kind="main" type="submit">
          Save
        </Button>
        <Button onClick={onEnd}>Cancel</Button>
      </div>
    </form>
  );
}
