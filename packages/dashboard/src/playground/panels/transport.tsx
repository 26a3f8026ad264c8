import { Button, Choice } from '../../ui/index.ts';
import type { Pace, Player } from '../player.ts';
import { duration } from '../words.ts';

const PACES: readonly { readonly value: Pace; readonly text: string }[] = [
  { value: 'auto', text: 'Auto' },
  { value: 'slow', text: 'Slow' },
  { value: 'fast', text: 'Fast' },
];

interface TransportProps {
  readonly player: Player;
  /** Called when the player has changed and the page must be re-rendered. */
  readonly onChange: () => void;
}

/** Playback controls: play, pause, step and speed. */
export function Transport({ player, onChange }: TransportProps) {
  const { isPlaying, pace, run, slowness } = player;
  const step = (go: () => void) => () => {
    player.isPlaying = false;
    go();
    onChange();
  };
  const toggle = (): void => {
    player.isPlaying = !isPlaying;
    onChange();
  };
  const choosePace = (chosen: Pace): void => {
    player.pace = chosen;
    onChange();
  };
  return (
    <div class="transport">
      <Button kind="main" onClick={toggle}>
        {isPlaying ? 'Pause' : 'Play'}
      </Button>
      <Button label="Previous event" onClick={step(() => player.stepBack())}>
        ←
      </Button>
      <Button label="Next event" onClick={step(() => player.stepForward())}>
        →
      </Button>
      <Choice label="Speed" options={PACES} value={pace} onChoose={choosePace} />
      <span class="clock">
        <strong>{duration(run.nowMs)}</strong>
        <span class="muted"> {Math.round(slowness)} times slower than real time</span>
      </span>
    </div>
  );
}
