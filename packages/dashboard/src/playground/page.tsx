import type { NodeId } from '@bellwether/raft';
import { useEffect, useReducer, useRef, useState } from 'preact/hooks';
import { Notice, Panel, Top } from '../ui/index.ts';
import { hashOf, planOf } from './address.ts';
import type { Act } from './model/acts.ts';
import type { Plan } from './model/run.ts';
import { Faults } from './panels/faults.tsx';
import { EventList, Announcer } from './panels/event-list.tsx';
import { Legend } from './panels/legend.tsx';
import { Phases } from './panels/phases.tsx';
import { Stories } from './panels/stories.tsx';
import { Timeline, WriteFacts } from './panels/timeline.tsx';
import { Transport } from './panels/transport.tsx';
import { Player } from './player.ts';
import { Stage } from './stage/stage.tsx';

const prefersReducedMotion = (): boolean => matchMedia('(prefers-reduced-motion: reduce)').matches;

export function Page() {
  const [player] = useState(() => new Player(planOf(location.hash), !prefersReducedMotion()));
  const [, redraw] = useReducer((count: number) => count + 1, 0);
  const [chosen, choose] = useState<NodeId>(() => player.run.cluster.leader?.id ?? 1);
  const failure = usePlaying(player, () => redraw(0));
  const { run } = player;
  const { cluster, plan } = run;

  const open = (next: Plan): void => {
    player.open(next);
    choose(player.run.cluster.leader?.id ?? 1);
    show(next);
  };
  const show = (shown: Plan): void => {
    history.replaceState(undefined, '', hashOf(shown));
    redraw(0);
  };
  const act = (wanted: Act): void => {
    player.act(wanted);
    show(player.run.plan);
  };
  useEffect(() => {
    const onHash = (): void => open(planOf(location.hash));
    addEventListener('hashchange', onHash);
    return () => removeEventListener('hashchange', onHash);
  }, []);

  return (
    <>
      <Top page="playground" />
      <main class="playground">
        <h1 class="visually-hidden">Cluster playground</h1>
        <Stories plan={plan} onOpen={open} />
        {failure !== undefined && (
          <Notice tone="bad" live>
            <strong>Invariant violated: {failure}</strong>
            <span>You have found a bug. The URL of this page reproduces it.</span>
          </Notice>
        )}
        <div class="playground-main">
          <div class="playground-stage">
            <Stage
              cluster={cluster}
              chosen={chosen}
              moves={!prefersReducedMotion()}
              onChoose={choose}
            />
            <Legend />
            <Transport player={player} onChange={() => redraw(0)} />
          </div>
          <Panel title="Writes" actions={<WriteFacts run={run} />}>
            <Timeline run={run} />
            <Phases run={run} />
          </Panel>
        </div>
        <div class="playground-side">
          <Panel title={`Inject a fault into node ${chosen}`}>
            <Faults cluster={cluster} chosen={chosen} onAct={act} />
          </Panel>
          <Panel title="Events">
            <EventList run={run} />
          </Panel>
        </div>
        <Announcer events={cluster.chronicle.events} />
      </main>
    </>
  );
}

/** Advances the simulation on each frame. Pauses and returns the message if an invariant fails. */
function usePlaying(player: Player, onFrame: () => void): string | undefined {
  const [failure, setFailure] = useState<string>();
  const draw = useRef(onFrame);
  draw.current = onFrame;
  useEffect(() => {
    let lastMs = performance.now();
    let frame = 0;
    const next = (nowMs: number): void => {
      frame = requestAnimationFrame(next);
      const elapsedMs = nowMs - lastMs;
      lastMs = nowMs;
      if (!player.isPlaying) return;
      try {
        player.frame(elapsedMs);
        setFailure(undefined);
      } catch (error) {
        player.isPlaying = false;
        setFailure(String(error));
      }
      draw.current();
    };
    frame = requestAnimationFrame(next);
    return () => cancelAnimationFrame(frame);
  }, [player]);
  return failure;
}
