import { useEffect, useState } from 'preact/hooks';
import { Button, Notice, Panel } from '../../ui/index.ts';
import { count, size, time } from '../format.ts';
import type { ApiClient } from '../link/api-client.ts';
import type { ZnodeShown } from '../link/messages.ts';
import { useStore } from '../link/store.ts';
import { useQuery } from '../link/use-query.ts';
import { Facts } from '../parts/facts.tsx';
import { hrefOf } from '../route.ts';
import { AclList } from './acl-list.tsx';
import { ancestorsOf } from './paths.ts';
import type { TreeModel } from './tree-model.ts';
import { ZnodeData } from './znode-data.tsx';
import { ZnodeEdits } from './znode-edits.tsx';

const REFRESH_MS = 2_000;

interface ZnodePanelProps {
  readonly api: ApiClient;
  readonly path: string;
  readonly model: TreeModel;
  /** The base URL of the connected node. */
  readonly address: string;
}

/** The details of one znode, refreshed periodically. */
export function ZnodePanel({ api, path, model, address }: ZnodePanelProps) {
  const who = useStore(api.who);
  const { answer, error, reload } = useQuery(
    () => api.get<ZnodeShown>('znode', { path }),
    [path, who, address],
    REFRESH_MS,
  );
  const children = answer?.stat.pzxid;
  const [known, setKnown] = useState(children);
  useEffect(() => {
    if (known !== undefined && children !== known) void model.refresh(path);
    setKnown(children);
  }, [children]);
  return (
    <Panel title={path === '/' ? 'Root' : path.slice(path.lastIndexOf('/') + 1)}>
      <div class="stack">
        <Breadcrumbs path={path} />
        {error !== undefined && <Notice tone="warn">{error}</Notice>}
        {answer !== undefined && (
          <>
            <ZnodeData api={api} znode={answer} mayEdit={who?.edits === true} onSaved={reload} />
            <StatFacts znode={answer} />
            <AclList acls={answer.acls} />
            {who?.edits === true && (
              <ZnodeEdits api={api} znode={answer} onChanged={(at) => void model.refresh(at)} />
            )}
          </>
        )}
      </div>
    </Panel>
  );
}

function Breadcrumbs({ path }: { readonly path: string }) {
  const copy = (): void => void navigator.clipboard?.writeText(path);
  return (
    <nav class="crumbs mono" aria-label="Path">
      {ancestorsOf(path).map((each) => (
        <a key={each} href={hrefOf('znodes', each)}>
          {each === '/' ? '/' : each.slice(each.lastIndexOf('/') + 1)}
        </a>
      ))}
      <span aria-current="page">{path === '/' ? '/' : path.slice(path.lastIndexOf('/') + 1)}</span>
      <Button kind="quiet" label="Copy the path" onClick={copy}>
        Copy
      </Button>
    </nav>
  );
}

/** Built-in znodes have no timestamp. */
const timeOf = (ms: number): string => (ms === 0 ? '–' : time(ms));

function StatFacts({ znode: { stat, owner } }: { readonly znode: ZnodeShown }) {
  const hex = (zxid: number): string => `0x${zxid.toString(16)}`;
  const ownerName = owner && `session ${hex(owner.session)}, node ${owner.node ?? '?'}`;
  return (
    <Facts
      facts={[
        ...(ownerName === null ? [] : ([['Ephemeral owner', ownerName]] as const)),
        ['Modified', timeOf(stat.mtime)],
        ['Created', timeOf(stat.ctime)],
        ['Size', size(stat.dataLength)],
        ['Children', count(stat.numChildren)],
        ['Version', `${stat.version}`],
        ['Child version', `${stat.cversion}`],
        ['ACL version', `${stat.aversion}`],
        ['czxid', hex(stat.czxid)],
        ['mzxid', hex(stat.mzxid)],
        ['pzxid', hex(stat.pzxid)],
      ]}
    />
  );
}
