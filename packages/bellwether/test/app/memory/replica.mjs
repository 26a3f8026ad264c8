// A replica that fills maps and queues, for containers.test.ts.
import { serveTasks } from '@bellwether/testbed/tasks';
import { joinCluster } from 'bellwether';

const app = await joinCluster({ dataDir: ':memory:', ...JSON.parse(process.argv[2]), log: false });

/** Objects with 100 bytes of JSON each. */
const valueOf = (bytes, round) =>
  Array.from({ length: bytes / 100 }, (_, at) => ({ id: 1000 + at, text: `${round}`.repeat(78) }));

serveTasks({
  /** Returns how many values were stored before the quota was reached. */
  async fill({ kind, name, bytes, count, round = 0 }) {
    const value = valueOf(bytes, round);
    const add = (key) =>
      kind === 'map' ? app.map(name).set(key, value) : app.queue(name).put(value);
    let [next, stored] = [0, 0];
    const write = async () => {
      while (next < count) {
        try {
          await add(`key-${next++}`);
          stored++;
        } catch (error) {
          if (error.code === 'quotaExceeded') return;
          throw error;
        }
      }
    };
    await Promise.all(Array.from({ length: Math.min(500, Math.ceil(200_000 / bytes)) }, write));
    return stored;
  },

  /** Also reads every value of a map. */
  async count({ kind, name }) {
    if (kind === 'queue') return app.queue(name).size();
    await app.map(name).sync();
    let count = 0;
    for (const value of app.map(name).values()) if (Array.isArray(value)) count++;
    return count;
  },
});
