import type { ReadGuarantee } from 'bellwether/internal';
import { assert } from '../assert.ts';
import type { Application } from '../application.ts';
import { KeptSessions } from './kept-sessions.ts';
import { ZookeeperClients } from './zookeeper-clients.ts';
import { ZookeeperService } from './zookeeper-service.ts';

/** The whole node: sessions, znodes and watches, used by clients that move between the nodes. */
export function zookeeperApplication(): Application {
  return wholeNode('zookeeper', 'sequential');
}

/** The same with `reads: linearizable`: reads are held to that without a sync. */
export function linearizableApplication(): Application {
  return wholeNode('linearizable', 'linearizable');
}

function wholeNode(name: string, reads: ReadGuarantee): Application {
  let sessions: KeptSessions | undefined;
  return {
    name,
    createService: (place, consensus) => {
      assert(sessions !== undefined, 'the stage is set before anybody enters it');
      assert(consensus !== undefined, 'a service is made with its consensus');
      return new ZookeeperService(place, consensus, sessions, reads);
    },
    createClients: (stage) => {
      sessions = new KeptSessions(stage);
      return new ZookeeperClients(stage, sessions, reads);
    },
  };
}
