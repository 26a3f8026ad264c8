export { launch, type Launched, type LaunchedNode, type NodePlace } from './launch.ts';
export { main } from './main.ts';
export { freeRange, startServers, type Servers } from './servers.ts';
