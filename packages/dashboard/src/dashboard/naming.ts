import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import type { ClusterSeen, Who } from './link/messages.ts';

/** An application has replicas with names. Other clusters have nodes with ids. */
export interface Naming {
  readonly product: Who['product'];
  readonly noun: string;
  readonly heading: string;
  /** False if every client is in the process of its node. */
  readonly hasClientAddresses: boolean;
  /** "web-1" or "3". */
  readonly short: (id: number) => string;
  /** "web-1" or "node 3". */
  readonly name: (id: number) => string;
  /** "web-1" or "Node 3". */
  readonly title: (id: number) => string;
}

export function namingOf(product: Who['product'], names: ClusterSeen['names'] = {}): Naming {
  const [noun, heading] = product === 'app' ? ['replica', 'Replica'] : ['node', 'Node'];
  return {
    product,
    noun,
    heading,
    hasClientAddresses: product === undefined,
    short: (id) => names[id] ?? String(id),
    name: (id) => names[id] ?? `${noun} ${id}`,
    title: (id) => names[id] ?? `${heading} ${id}`,
  };
}

export const NamingContext = createContext(namingOf(undefined));

export const useNaming = (): Naming => useContext(NamingContext);
