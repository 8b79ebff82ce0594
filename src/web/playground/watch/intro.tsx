/** What one looks at, for somebody who has never heard of it, and other stories to choose. */
import { plural } from '../../../base/figures.ts';
import { formatScene, parseScene } from '../../../kv/scene/scene.ts';
import { FINDING_STORIES } from './findings.ts';
import { STORIES, type Story } from './stories.ts';
import type { Play } from './use-play.ts';

export function Intro({ play }: { readonly play: Play }) {
  const { scene } = play.stage;
  return (
    <div class="intro">
      <h1>{headOf(play)}</h1>
      <p>{aboutOf(play)}</p>
      <Stories label="Wrong answers" stories={STORIES} play={play} />
      <Stories label="Found in the protocol as published" stories={FINDING_STORIES} play={play} />
      {scene.run !== undefined && (
        <p class="soft">These are the steps of a run that was made small.</p>
      )}
    </div>
  );
}

function headOf({ stage: { scene } }: Play): string {
  if (scene.told?.wrong !== undefined) return 'A mistake in a published protocol, step by step';
  if (scene.told !== undefined) return 'A recorded run, step by step';
  return scene.bugs.length > 0 || scene.mode !== undefined
    ? 'Watch a database give a wrong answer'
    : 'Watch a database work, and break it';
}

function aboutOf({ stage: { scene, protocol, frames } }: Play): string {
  if (scene.told !== undefined) return scene.told.title;
  const [mistake] = protocol.bugs.filter(({ name }) => scene.bugs.includes(name));
  const servers = plural(frames[0]?.nodes.length ?? scene.nodes, 'server');
  const told = `${servers} keep copies of one value. Clients write and read at each of them, while messages are on their way.`;
  if (scene.bugs.length > 1) return `${told} These servers keep the rules as they were published.`;
  const mode = protocol.modes.find(({ name }) => name === scene.mode);
  if (mode !== undefined) return `${told} Chosen here, ${mode.about}.`;
  const written = formatScene({ ...scene, acts: [] });
  const plain = STORIES.find((story) => story.scene === written)?.plain ?? mistake?.breaks;
  return plain === undefined ? told : `${told} The planted mistake: ${plain}.`;
}

interface StoriesProps {
  readonly label: string;
  readonly stories: readonly Story[];
  readonly play: Play;
}

function Stories({ label, stories, play }: StoriesProps) {
  const written = formatScene({ ...play.stage.scene, acts: [] });
  return (
    <div class="stories">
      <span>{label}</span>
      {stories.map(({ about, scene }) => (
        <button
          key={scene}
          type="button"
          aria-pressed={scene === written}
          onClick={() => play.begin(parseScene(scene))}
        >
          {about}
        </button>
      ))}
    </div>
  );
}
