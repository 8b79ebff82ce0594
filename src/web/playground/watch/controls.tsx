/** The playback controls: play, pause, step, speed and position. */
import type { Play } from './use-playback.ts';

export function Controls({ play }: { readonly play: Play }) {
  const { stage, at, playing, speed } = play;
  const violationFrame = stage.anomaly?.frame;
  // A recording has a known length, whereas a simulation keeps growing.
  const limit = stage.scene.recorded === undefined ? 40 : Infinity;
  const end = Math.max(at, violationFrame ?? 0, Math.min(stage.frames.length - 1, limit));
  return (
    <div class="controls row" role="group" aria-label="Playback">
      <button type="button" aria-label="Back to the beginning" onClick={() => play.seek(0)}>
        |◀
      </button>
      <button
        type="button"
        aria-label="One step back"
        disabled={at === 0}
        onClick={() => play.seek(at - 1)}
      >
        ◀
      </button>
      <button type="button" class="main" onClick={play.toggle}>
        {playing ? 'Pause' : 'Play'}
      </button>
      <button type="button" aria-label="One step forward" onClick={() => play.seek(at + 1)}>
        ▶
      </button>
      <span class="speed">
        <button type="button" aria-label="Slower" onClick={() => play.changeSpeed(-1)}>
          −
        </button>
        <span aria-live="polite">{speed} steps/s</span>
        <button type="button" aria-label="Faster" onClick={() => play.changeSpeed(1)}>
          +
        </button>
      </span>
      <input
        type="range"
        aria-label="Step"
        min={0}
        max={end}
        value={at}
        onInput={({ currentTarget }) => play.seek(Number(currentTarget.value))}
      />
    </div>
  );
}
