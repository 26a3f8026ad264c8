/** Real nodes inside a test's process, with faults on demand. See docs/guides/testing.md. */
export { startTestCluster } from './testing/test-cluster.ts';
export type { TestCluster, TestClusterOptions } from './testing/test-cluster.ts';
export type { NodeCount, NodeRef, TestNodes } from './testing/test-nodes.ts';
export { startTestServer } from './testing/test-server.ts';
export type {
  SessionRef,
  TestServer,
  TestServerNode,
  TestServerOptions,
} from './testing/test-server.ts';
