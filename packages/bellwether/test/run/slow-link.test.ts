/* Three supervisors on machines of their own, where the active one sends at 5 Mbit/s. */
import { randomBytes } from 'node:crypto';
import { runToEnd, titled, whyNoNetworks } from '@bellwether/testbed';
import { expect, it } from 'vitest';
import { startOnHosts } from './hosts.ts';
import { WAIT } from './supervisors.ts';

const SLOW = ['tbf', 'rate', '5mbit', 'burst', '16kb', 'latency', '400ms'];
const WHY_NOT = whyNoNetworks();

it.skipIf(WHY_NOT)(
  titled('a large write over a slow link does not cost the lease', WHY_NOT),
  { timeout: 180_000 },
  async () => {
    const { network, supervisors, instanceVia, put, commandOn } = await startOnHosts();
    const onHost = async (host: number, ...command: readonly [string, ...string[]]) => {
      const { code, output } = await runToEnd(network.commandOn(host, command));
      expect(code, output).toBe(0);
    };
    // One of them leads the folder's group, and then both of its links are full.
    for (const host of network.hosts) {
      const switchOver = () => commandOn(host, 'switchover', `${host}`);
      // It is refused while that replica still receives the previous write.
      if ((await instanceVia(host)).replica !== `${host}`)
        await expect.poll(switchOver, WAIT).toMatchObject({ code: 0 });
      const before = await instanceVia(host);
      await onHost(host, 'tc', 'qdisc', 'add', 'dev', 'eth0', 'root', ...SLOW);
      const logged = supervisors.map(({ output }) => output.length);
      const answer = await put(host, `/data/large-${host}`, randomBytes(4_000_000));
      const news = supervisors.map(({ output }, at) => output.slice(logged[at])).join('\n');
      expect(answer.status, news).toBe(200);
      expect(await instanceVia(host), news).toEqual(before);
      // A frozen program continues with the same pid.
      expect(news).not.toContain('event=programLostLease');
      expect(news).not.toContain('event=dataStalled');
      await onHost(host, 'tc', 'qdisc', 'del', 'dev', 'eth0', 'root');
    }
  },
);
