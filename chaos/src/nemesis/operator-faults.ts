/* Operator actions at a bad time. */
import { removeMember, replaceMember } from '../nodes/members.ts';
import { PORTS } from '../nodes/node-config.ts';
import { NOTHING_TO_HEAL, type Begin } from './scene.ts';

export const transfer: Begin = async ({ cluster }) => {
  const leader = await cluster.findLeader();
  if (leader !== undefined) {
    const admin = `127.0.0.1:${PORTS.admin}`;
    await cluster.commandOn(leader, 'transfer', '--admin', admin, '--timeout', '5000');
  }
  return NOTHING_TO_HEAL;
};

export const members: Begin = async ({ cluster, node, isOver }) => {
  // A removal without an answer may still happen, so the node counts until the round is over.
  let isBack = false;
  cluster.harmed.add(node, () => !isBack && !isOver());
  const endExpectation = node.expectExit();
  const isRemoved = await removeMember(cluster, node);
  if (isRemoved && !isOver()) isBack = await replaceMember(cluster, node);
  endExpectation();
  return NOTHING_TO_HEAL;
};

export const rotateLogs: Begin = async ({ cluster, strike, node }) => {
  const nodes = strike.amount < 0.5 ? [node] : cluster.nodes;
  await Promise.all(nodes.map((each) => each.rotateLog()));
  return NOTHING_TO_HEAL;
};
