import { disastersApplication } from './disasters/disasters-application.ts';
import { groupsApplication } from './groups/groups-application.ts';
import { registerApplication } from './services/register-application.ts';
import {
  linearizableApplication,
  zookeeperApplication,
} from './zookeeper/zookeeper-application.ts';

/** What the simulated nodes can run, by the names of the command line. */
export const APPLICATIONS = {
  zookeeper: zookeeperApplication,
  linearizable: linearizableApplication,
  register: registerApplication,
  groups: groupsApplication,
  disasters: disastersApplication,
} as const;

export type ApplicationName = keyof typeof APPLICATIONS;
