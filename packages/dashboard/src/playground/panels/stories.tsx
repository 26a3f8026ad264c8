import { Button } from '../../ui/index.ts';
import { NODES } from '../model/cluster.ts';
import type { Plan } from '../model/run.ts';
import { STORIES } from '../model/stories.ts';

interface StoriesProps {
  readonly plan: Plan;
  readonly onOpen: (plan: Plan) => void;
}

const OWN_TEXT =
  'Break a healthy cluster yourself: select a node and inject a fault. The playground runs the production code and checks its invariants after every step.';

/** Selects a prepared story or free play. */
export function Stories({ plan, onOpen }: StoriesProps) {
  const { story, seed, nodes } = plan;
  const report = (id: string) => () => {
    const next = STORIES.find((each) => each.id === id);
    onOpen({ story: next, nodes: next?.nodes ?? nodes, seed, acts: [] });
  };
  return (
    <section class="stories" aria-label="Scenarios">
      <div class="story-names">
        {STORIES.map(({ id, title }) => (
          <Button key={id} kind="quiet" pressed={story?.id === id} onClick={report(id)}>
            {title}
          </Button>
        ))}
        <Button kind="quiet" pressed={story === undefined} onClick={report('')}>
          Free play
        </Button>
      </div>
      <p class="story-text">{story?.text ?? OWN_TEXT}</p>
      <p class="story-plan">
        {story === undefined && (
          <label>
            Nodes{' '}
            <input
              type="range"
              min={NODES.min}
              max={NODES.max}
              value={nodes}
              onInput={({ currentTarget }) =>
                onOpen({ ...plan, acts: [], nodes: Number(currentTarget.value) })
              }
            />{' '}
            {nodes}
          </label>
        )}
        <Button kind="quiet" onClick={() => onOpen({ ...plan, acts: [] })}>
          Restart
        </Button>
        <Button kind="quiet" onClick={() => onOpen({ ...plan, acts: [], seed: seed + 1 })}>
          New random seed
        </Button>
      </p>
    </section>
  );
}
