import { useState } from 'preact/hooks';
import { Button } from '../../ui/index.ts';

/** Shows the equivalent shell command. */
export function CommandLine({ command }: { readonly command: string }) {
  const [isCopied, setIsCopied] = useState(false);
  const copy = (): void => {
    void navigator.clipboard?.writeText(command).then(() => setIsCopied(true));
  };
  return (
    <div class="command">
      <code>{command}</code>
      <Button kind="quiet" label="Copy the command" onClick={copy}>
        {isCopied ? 'Copied' : 'Copy'}
      </Button>
    </div>
  );
}

/** Quotes a shell argument if necessary. */
export const quoted = (text: string): string =>
  /^[\w.:,/@-]+$/.test(text) ? text : `'${text.replaceAll("'", `'\\''`)}'`;
