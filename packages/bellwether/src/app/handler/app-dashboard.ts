import { findPages } from '../../node/dashboard/find-pages.ts';
import type { Questions } from '../../node/dashboard/questions.ts';
import type { EmbeddedNode } from '../../node/handler/embedded-node.ts';
import { machineViews } from '../../node/handler/machine-views.ts';
import type { PeerCheck } from '../../node/handler/peer-check.ts';
import { Dashboard } from '../../zookeeper/dashboard/dashboard.ts';
import type { Predict } from '../../zookeeper/dashboard/tree-view.ts';
import type { ServerParts } from '../embedded/server-parts.ts';
import { mapQuestions } from './map-questions.ts';

/** A server's dashboard, with the application's replicas, maps and databases. @throws Refusal */
export function appDashboard(parts: ServerParts, node: EmbeddedNode, check: PeerCheck): Dashboard {
  const { service } = parts.node.defaultGroup;
  const { name, dashboard } = parts.settings;
  const content = machineViews(node, check);
  const questions: Questions = { ...content.questions, ...mapQuestions(service, name) };
  return new Dashboard(service, predict, {
    pagesDirectory: findPages(),
    observe: (_replica, timeoutMs) => check.observe(timeoutMs),
    assess: (observation) => check.assess(observation),
    embedding: { allowChanges: dashboard?.allowChanges === true },
    content: { ...content, questions },
  });
}

const predict: Predict = async (node) => {
  const { predictFor } = await import('../../tools/plan/predict.ts');
  return predictFor(node);
};
