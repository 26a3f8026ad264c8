import { hostname } from 'node:os';
import { PEER_PORT_DEFAULT } from '../../common/addresses.ts';
import { numberInName } from '../../node/discovery/named-nodes.ts';
import type { DiscoveryConfig } from '../../node/node-config.ts';
import type { Findings } from '../findings.ts';
import type { Settings } from '../settings-schema.ts';
import type { YamlDocument } from './yaml-document.ts';

type Root = Readonly<Record<string, unknown>>;

/**
 * Resolves `nodeId: hostname` to the number in the host name, so that all nodes can share one file.
 */
export function withIdOfHost(document: YamlDocument, root: Root, findings: Findings): Root {
  if (root['nodeId'] !== 'hostname') return root;
  const nodeId = numberInName(hostname());
  if (nodeId === undefined) {
    const what = `the host name ${hostname()} does not end in a number`;
    findings.error(
      document.placeOf(['nodeId']),
      what,
      'set the id, or use a host name like db1 or zk-0',
    );
  }
  return { ...root, nodeId: nodeId ?? 1 };
}

/** Rules for a file that has `discovery`. */
export function checkDiscovery(document: YamlDocument, root: Root, findings: Findings): void {
  for (const key of ['peers', 'join'].filter((one) => root[one] !== undefined)) {
    const advice = 'discovery replaces peers and join: keep only one of them';
    findings.error(document.placeOfKey([key]), `${key} and discovery are both set`, advice);
  }
  const { initialMembers, founders } = (root['discovery'] ?? {}) as Root;
  if (initialMembers !== undefined && founders !== undefined && initialMembers !== founders) {
    const what = 'discovery.initialMembers and discovery.founders differ';
    const advice = 'founders is the deprecated name of initialMembers; keep only one of them';
    findings.error(document.placeOfKey(['discovery', 'founders']), what, advice);
  }
  const words = root['fourLetterWords'];
  if (Array.isArray(words) && !words.includes('view') && !words.includes('*')) {
    const place = document.placeOf(['fourLetterWords']);
    findings.error(place, 'discovery needs the four-letter word view', 'add it to the list');
  }
}

export function resolveDiscovery({ discovery }: Settings): DiscoveryConfig | undefined {
  if (discovery === undefined) return undefined;
  const { name, peerPort = PEER_PORT_DEFAULT, emptyVoter = 'waits' } = discovery;
  const founders = discovery.initialMembers ?? discovery.founders;
  return { name, founders, peerPort, emptyVoter };
}
