import { realTime } from '@bellwether/basics';
import type { Logger } from '../common/log/logger.ts';
import type { ViewExchange } from '../node/discovery/startup-ports.ts';
import { processLimits, serverBudgets } from '../node/resources/budgets.ts';
import { NodeResources } from '../node/resources/node-resources.ts';
import { askServer } from '../remote/server-answer.ts';
import { renewalCheck } from '../node/check-keys.ts';
import { NodeSecurity } from '../tls/node-security.ts';
import { ClientListener } from './connections/client-listener.ts';
import type { ClientSocket } from './connections/client-socket.ts';
import { ServerStats } from './connections/server-stats.ts';
import { SERVER_LIMITS } from './limits.ts';
import { answerWhileStarting, refusalOf, wordOf } from './reports/four-letter-words.ts';
import type { ServerConfig } from './server-config.ts';

const WORD_BYTES = 4;

/** Discovery over the four-letter word `view`. */
export function viewExchange(settings: ServerConfig, log: Logger): ViewExchange {
  return {
    ask: async (server, untilMs) => {
      const { view, failure, starting } = await askServer(server, untilMs);
      return { view, reason: failure?.reason ?? starting };
    },
    listen: async (view) => {
      const answer = (word: string | undefined): string => {
        if (word === undefined) return '';
        if (!settings.fourLetterWords.includes(word)) return refusalOf(word);
        return answerWhileStarting(word, view());
      };
      const security =
        settings.security && new NodeSecurity(settings.security, log, renewalCheck(settings));
      const nowMs = (): number => realTime.nowMs();
      const listener = new ClientListener({
        options: { settings, log, nowMs, tls: security?.clients },
        stats: new ServerStats(),
        resources: new NodeResources(serverBudgets(processLimits(), undefined, 'tls'), log, nowMs),
        onConnection: (socket) => answerFirstWord(socket, answer),
      });
      const close = (): void => {
        security?.close();
        void listener.close();
      };
      await listener.listen().catch((error: unknown) => {
        close();
        throw error;
      });
      return close;
    },
  };
}

/** A client that sends a session request instead of a word is disconnected. */
function answerFirstWord(socket: ClientSocket, answer: (word: string | undefined) => string): void {
  const deadline = realTime
    .setTimeout(() => socket.destroy(), SERVER_LIMITS.transientMsMax)
    .unref();
  let received = Buffer.alloc(0);
  socket.on('close', () => realTime.clearTimeout(deadline));
  socket.on('error', () => undefined);
  socket.on('data', (chunk) => {
    received = Buffer.concat([received, chunk]);
    if (received.length < WORD_BYTES) return;
    socket.removeAllListeners('data');
    socket.end(answer(wordOf(received.readInt32BE())));
  });
}
