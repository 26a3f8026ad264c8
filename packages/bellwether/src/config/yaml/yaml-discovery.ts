import { hostname } from 'node:os';
import { PEER_PORT_DEFAULT } from '../../common/addresses.ts';
import { numberInName } from '../../node/discovery/named-nodes.ts';
import type { DiscoveryConfig } from '../../node/node-config.ts';
import type { Findings } from '../findings.ts';
import type { Settings } from '../settings-schema.ts';
import type { YamlDocument } from './yaml-document.ts';

type Root = Readonly<Record<string, unknown>>;

/** `nodeId: hostname` is the number in this machine's name, so that all nodes can have the same file. */
export function withIdOfHost(document: YamlDocument, root: Root, findings: Findings): Root {
  if (root['nodeId'] !== 'hostname') return root;
  const nodeId = numberInName(hostname());
  if (nodeId === undefined) {
    const what = `the name of this machine, ${hostname()}, does not end in a number`;
    findings.error(document.placeOf(['nodeId']), what, 'write the id, or name it like db1 or zk-0');
  }
  return { ...root, nodeId: nodeId ?? 1 };
}

/** Rules for a file that has `discovery`. */
export function checkDiscovery(document: YamlDocument, root: Root, findings: Findings): void {
  for (const key of ['peers', 'join'].filter((one) => root[one] !== undefined)) {
    const advice = 'discovery finds the nodes, and whether this one joins: keep one of the two';
    findings.error(document.placeOfKey([key]), `there are both ${key} and discovery`, advice);
  }
  const words = root['fourLetterWords'];
  if (Array.isArray(words) && !words.includes('view') && !words.includes('*')) {
    const place = document.placeOf(['fourLetterWords']);
    findings.error(place, 'discovery asks the other nodes by the word view', 'add it to the list');
  }
}

export function resolveDiscovery({ discovery }: Settings): DiscoveryConfig | undefined {
  if (discovery === undefined) return undefined;
  const { name, founders, peerPort = PEER_PORT_DEFAULT, emptyVoter = 'waits' } = discovery;
  return { name, founders, peerPort, emptyVoter };
}
