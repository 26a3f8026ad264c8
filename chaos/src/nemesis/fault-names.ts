/** All faults, each with its relative probability and a description. */
export const FAULTS = {
  kill: { weight: 3, what: 'a node is killed (kill -9 of all its processes)' },
  killOne: { weight: 2, what: 'one of the two processes of a node is killed' },
  killAll: { weight: 1, what: 'all nodes are killed at once' },
  stop: { weight: 1, what: 'a node is stopped (SIGTERM)' },
  rolling: { weight: 0.5, what: 'all nodes are restarted in turn' },
  pause: { weight: 3, what: 'a node is paused (SIGSTOP, SIGCONT)' },
  isolate: { weight: 3, what: 'a node is isolated, without a connection reset' },
  mute: { weight: 1, what: 'all packets from a node are dropped' },
  deaf: { weight: 1, what: 'all packets to a node are dropped' },
  link: { weight: 2, what: 'the link between two nodes is cut' },
  oneWay: { weight: 2, what: 'the link between two nodes is cut in one direction' },
  partition: { weight: 2, what: 'the nodes are split into two groups' },
  bridge: { weight: 1, what: 'all links are cut except those of one node' },
  cable: { weight: 2, what: 'the link of a node is down' },
  lossy: { weight: 2, what: 'a share of the packets to and from a node is lost' },
  slowLink: { weight: 2, what: 'packets to a node are delayed' },
  clients: { weight: 2, what: 'clients cannot reach a node, other nodes can' },
  nameServer: { weight: 1, what: 'the name server fails or is silent' },
  diskFull: { weight: 1, what: 'the disk of a node is full' },
  diskWiped: { weight: 1.5, what: 'a node is killed, and starts with an empty disk' },
  bitFlip: { weight: 1.5, what: 'a bit flips in a segment or snapshot of a node' },
  diskSlow: { weight: 2, what: 'flushes of a node are slow' },
  diskStuck: { weight: 1, what: 'flushes of a node do not return' },
  diskFails: { weight: 1, what: 'flushes of a node fail' },
  serviceBusy: { weight: 1, what: 'the service thread of a node spins' },
  clock: { weight: 2, what: 'the wall clock of a node jumps' },
  transfer: { weight: 2, what: 'leadership is transferred' },
  members: { weight: 1, what: 'a node is removed, wiped, and added' },
} as const;

export type FaultName = keyof typeof FAULTS;
export const FAULT_NAMES = Object.keys(FAULTS) as readonly FaultName[];
