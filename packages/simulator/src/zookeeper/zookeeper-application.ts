import type { ReadGuarantee } from 'bellwether/internal';
import { assert } from '../assert.ts';
import type { Application } from '../application.ts';
import { KeptSessions } from './kept-sessions.ts';
import { ZookeeperClients } from './zookeeper-clients.ts';
import { ZookeeperService } from './zookeeper-service.ts';

/** The complete server, with sessions, znodes and watches, and clients that move between nodes. */
export function zookeeperApplication(): Application {
  return wholeNode('zookeeper', 'sequential');
}

/** The same with `reads: linearizable`, so reads must be linearizable without a sync. */
export function linearizableApplication(): Application {
  return wholeNode('linearizable', 'linearizable');
}

function wholeNode(name: string, reads: ReadGuarantee): Application {
  let sessions: KeptSessions | undefined;
  return {
    name,
    needsStatus: true,
    createService: (place, consensus) => {
      assert(sessions !== undefined, 'the clients are created before the services');
      assert(consensus !== undefined, 'a service is made with its consensus');
      return new ZookeeperService(place, consensus, sessions, reads);
    },
    createClients: (stage) => {
      sessions = new KeptSessions(stage);
      return new ZookeeperClients(stage, sessions, reads);
    },
  };
}
