import { bothWays, type Loss, type Network } from '@bellwether/testbed';
import type { Begin, Heal, Scene } from './scene.ts';

/** What the faults of links need of a Scene. */
export interface NetworkScene extends Pick<Scene, 'strike'> {
  readonly cluster: { readonly network: Network };
  readonly node: { readonly id: number };
}

type BeginLoss = (scene: NetworkScene) => Promise<Heal>;

/** With more loss than this, TCP gets hardly anything through. */
const SHARE_LOST_MAX = 0.4;
const DELAY_MS_MAX = 150;
const KBIT_MIN = 100;
const KBIT_MAX = 2_000;

function losing(losses: (scene: NetworkScene) => readonly Loss[]): BeginLoss {
  return (scene) => scene.cluster.network.lose(losses(scene));
}

/** Picks a node other than the target. */
const partnerOf = ({ strike, node }: NetworkScene): number =>
  strike.order.find((id) => id !== node.id) as number;

export const isolate = losing(({ node }) => bothWays(node.id, 'everywhere'));
export const mute = losing(({ node }) => [{ from: node.id, to: 'everywhere' }]);
export const deaf = losing(({ node }) => [{ from: 'everywhere', to: node.id }]);
export const link = losing((scene) => bothWays(scene.node.id, partnerOf(scene)));
export const clients = losing(({ node }) => bothWays(node.id, 'clients'));

export const oneWay = losing((scene) => {
  const [from, to] = [scene.node.id, partnerOf(scene)];
  return [scene.strike.amount < 0.5 ? { from, to } : { from: to, to: from }];
});

export const partition = losing(({ strike }) => {
  const size = 1 + Math.floor(strike.amount * (strike.order.length - 1));
  const [some, others] = [strike.order.slice(0, size), strike.order.slice(size)];
  return some.flatMap((a) => others.flatMap((b) => bothWays(a, b)));
});

/** Cuts all links except those of the target node. */
export const bridge = losing(({ strike, node }) => {
  const others = strike.order.filter((id) => id !== node.id);
  return others.flatMap((a, i) => others.slice(i + 1).flatMap((b) => bothWays(a, b)));
});

export const lossy = losing(({ strike, node }) => {
  const share = Math.max(0.02, Math.round(strike.amount * SHARE_LOST_MAX * 100) / 100);
  return bothWays(node.id, 'everywhere').map((loss) => ({ ...loss, share }));
});

export const cable: BeginLoss = ({ cluster, node }) => cluster.network.takeDown(node.id);

export const slowLink: Begin = ({ cluster, strike, node }) => {
  const delayMs = 1 + Math.round(strike.amount * DELAY_MS_MAX);
  const kbitPerSecond = Math.round(KBIT_MIN + (1 - strike.amount) * (KBIT_MAX - KBIT_MIN));
  const jitterMs = Math.round(delayMs / 3);
  return cluster.network.slow(node.id, { delayMs, jitterMs, kbitPerSecond });
};

export const nameServer: Begin = ({ cluster, strike }) => {
  const set = (state: 'answers' | 'fails' | 'silent'): void => {
    if (cluster.deployment.nameServer) cluster.deployment.nameServer.state = state;
  };
  set(strike.amount < 0.5 ? 'fails' : 'silent');
  return Promise.resolve(() => Promise.resolve(set('answers')));
};

/** The node must wait for its record, and not exit. */
export const nameLost: Begin = async ({ cluster: { deployment }, node }) => {
  await node.kill();
  deployment.nameServer?.addresses.delete(deployment.hostOf(node.id));
  node.start();
  // `hostOf` registers the name again.
  return () => Promise.resolve(void deployment.hostOf(node.id));
};
