/** Lists the most recent steps and highlights those involved in the violation. */
import { stepWords } from '../../../kv/scene/event-words.ts';
import type { Frame } from '../../../kv/scene/frames.ts';
import type { Play } from './use-play.ts';

/** The number of recent steps that are listed. */
const BEFORE = 11;

export function StepList({ play }: { readonly play: Play }) {
  const { stage, at, playing } = play;
  const matter =
    stage.wrong !== undefined && at >= stage.wrong.frame ? stage.wrong.frames : undefined;
  const first = Math.max(1, Math.min(at - BEFORE, ...(matter ?? [])));
  const all = Array.from({ length: Math.max(0, at - first + 1) }, (_, i) => first + i);
  const shown = all.filter((i) => i > at - BEFORE || matter?.has(i) === true);
  return (
    <>
      <ol class="story">
        {shown.map((i) => (
          <li key={i} value={i} class={matter?.has(i) === true ? 'matters' : ''}>
            <button
              type="button"
              aria-current={i === at ? 'step' : undefined}
              onClick={() => play.seek(i)}
            >
              {stepWords((stage.frames[i] as Frame).events)}
            </button>
          </li>
        ))}
      </ol>
      <p class="unseen" aria-live="polite">
        {!playing && `Step ${at}: ${stepWords((stage.frames[at] as Frame).events)}`}
      </p>
    </>
  );
}
