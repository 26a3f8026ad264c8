// Under Jest, objects that Node.js's own modules create fail `instanceof Error`, `Map` and so on.
const { setTimeout: sleep } = require('node:timers/promises');
const { Cluster } = require('bellwether');
const { Client } = require('bellwether/client');
const { LeaderElection } = require('bellwether/recipes');

const { server, client: tls } = JSON.parse(process.env.SCENARIO);

test("an error from the consensus thread keeps its cause's code", async () => {
  const restore = () => ({ write() {}, end() {} });
  const stateMachine = { apply() {}, snapshot: () => [], restore };
  const peers = [{ id: 1, host: '127.0.0.1', port: 0 }];
  const starting = Cluster.start({ id: 1, peers, dataDir: `${__filename}/data`, stateMachine });
  await expect(starting).rejects.toMatchObject({
    code: 'DATA_DIR_FAILED',
    cause: { code: 'ENOTDIR' },
  });
}, 60_000);

test("a leader's work may end with the AbortError of a timer", async () => {
  const client = await Client.connect(server, { tls });
  const stop = new AbortController();
  const work = ({ signal }) => {
    const sleeping = sleep(600_000, undefined, { signal });
    stop.abort();
    return sleeping;
  };
  const running = new LeaderElection(client, '/leader').run(work, { signal: stop.signal });
  await expect(running.finally(() => client.close())).resolves.toBeUndefined();
}, 60_000);
