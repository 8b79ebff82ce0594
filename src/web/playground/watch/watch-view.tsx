/**
 * The Watch view, which plays a small cluster that the user can inject faults into. Playback stops when a client
 * observes a violation.
 */
import { useEffect, useLayoutEffect, useState } from 'preact/hooks';
import { UserError } from '../../../base/user-error.ts';
import { formatScene, parseScene, type Scene } from '../../../kv/scene/scene.ts';
import { packScene } from '../../../kv/scene/scene-link.ts';
import { Controls } from './controls.tsx';
import { SelectionPanel } from './selection-panel.tsx';
import { type SceneSelection, SceneDrawing } from './scene-drawing.tsx';
import { Intro } from './intro.tsx';
import { Setup } from './setup.tsx';
import { StepList } from './step-list.tsx';
import { STORIES } from './stories.ts';
import { usePlayback } from './use-playback.ts';
import { Verdict } from './verdict.tsx';

interface WatchProps {
  /** The scene from the URL fragment. If it is empty, the default example scene plays. */
  readonly text: string;
  /** A scene loaded from a file, which replaces the default one. */
  readonly story?: Scene | undefined;
  /** Receives the URL fragment of each scene that the user chooses or changes. */
  readonly onChange: (link: string) => void;
}

export function WatchView({ text, story, onChange }: WatchProps) {
  const [{ scene, problem }] = useState(() => (story ? { scene: story } : parseFragment(text)));
  const play = usePlayback(scene, !matchMedia('(prefers-reduced-motion: reduce)').matches);
  const [chosen, setChosen] = useState<SceneSelection>();
  const current = play.stage.scene;
  useEffect(() => {
    // The URL stays as it is until the user changes something. A recorded run would be too long for it.
    if (current === scene) return undefined;
    let isStale = false;
    void packScene(formatScene(current)).then((packed) => {
      if (!isStale) onChange(packed);
    });
    return () => {
      isStale = true;
    };
  }, [current, scene, onChange]);
  useKeys(play);
  return (
    <>
      {problem !== undefined && current === scene && (
        <p class="refused" role="alert">
          {problem}
        </p>
      )}
      <Intro play={play} />
      <div class="watch">
        <section aria-label="The cluster">
          <SceneDrawing play={play} chosen={chosen} onChoose={setChosen} />
          <Controls play={play} />
          <SelectionPanel play={play} chosen={chosen} />
        </section>
        <section class="told" aria-label="What happened">
          <Verdict play={play} />
          <StepList play={play} />
        </section>
      </div>
      <Setup scene={play.stage.scene} onChange={play.begin} />
    </>
  );
}

function parseFragment(text: string): { scene: Scene; problem?: string } {
  const first = parseScene(STORIES[0]?.scene ?? '');
  if (text === '') return { scene: first };
  try {
    return { scene: parseScene(text) };
  } catch (error) {
    const { message } = error as Error;
    const hint = error instanceof UserError ? (error.hint ?? '') : '';
    return { scene: first, problem: `This URL does not contain a valid scene: ${message} ${hint}` };
  }
}

/** Binds the keys: space plays or pauses, the arrows step, and plus and minus change the speed. */
function useKeys(play: ReturnType<typeof usePlayback>): void {
  // An ordinary effect runs only after painting, so a key that is pressed earlier would repeat the previous step.
  useLayoutEffect(() => {
    const press = (event: KeyboardEvent): void => {
      const { target, key } = event;
      if (event.ctrlKey || event.metaKey || event.altKey) return;
      if (target instanceof HTMLInputElement || target instanceof HTMLSelectElement) return;
      const act: Record<string, () => void> = {
        ArrowRight: () => play.seek(play.at + 1),
        ArrowLeft: () => play.seek(play.at - 1),
        Home: () => play.seek(0),
        '+': () => play.changeSpeed(1),
        '-': () => play.changeSpeed(-1),
        ...(!(target instanceof HTMLButtonElement) && { ' ': play.toggle }),
      };
      if (act[key] === undefined) return;
      event.preventDefault();
      act[key]();
    };
    addEventListener('keydown', press);
    return () => removeEventListener('keydown', press);
  });
}
