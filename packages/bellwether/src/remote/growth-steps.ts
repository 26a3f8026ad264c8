/* The steps by which a single server becomes a cluster, as the logs and the commands name them. */

export const CHANGE_REQUIREMENTS =
  'Adding a node needs "client: { reconfig: true }" (zoo.cfg: reconfigEnabled=true) on the running ' +
  'server, and its super user in --auth: see docs/operating/membership.md#growing-a-single-server';

export const NO_PEER_PORT =
  'this server is standalone: it has no peer port. List it and the new nodes under "peers" ' +
  '(zoo.cfg: as server.N lines), keep its id and its data directory, restart it, and try again';
