import { afterAll, onTestFailed } from 'vitest';
import { TestCluster, type TestClusterOptions } from './cluster-fixture.ts';

/**
 * Returns a `withCluster` that gives consecutive tests the same cluster. Each finds all nodes
 * serving, and the znodes of the tests before it. After a failure, the next test gets a new cluster.
 */
export function sharedCluster(
  options: TestClusterOptions = {},
): (body: (cluster: TestCluster) => Promise<void>) => Promise<void> {
  let cluster: TestCluster | undefined;
  afterAll(() => cluster?.destroy());
  return async (body) => {
    onTestFailed(async () => {
      if (cluster === undefined) return;
      console.error(cluster.logs());
      await cluster.destroy();
      cluster = undefined;
    });
    cluster ??= await TestCluster.start(options);
    await cluster.startAll();
    await body(cluster);
  };
}
