/** The form that selects the scene's protocol, node count, seed, mode and injected bug. */
import type { ComponentChildren } from 'preact';
import { loadProtocol, PROTOCOL_NAMES } from '../../../kv/protocols/protocols.ts';
import {
  MIN_SCENE_NODES,
  MAX_SCENE_NODES,
  MAX_SCENE_SEED,
  type Scene,
} from '../../../kv/scene/scene.ts';
import { BUG_SCENE_NODES, BUG_SCENES } from './bug-scenes.ts';

interface SetupProps {
  readonly scene: Scene;
  /** `from` is the step at which the playback begins. */
  onChange(scene: Scene, from?: number): void;
}

/** The scene of a bug begins this many steps before its violation. */
const LEAD_STEPS = 15;

export function Setup({ scene, onChange }: SetupProps) {
  const protocol = loadProtocol(scene.protocol);
  const published = protocol?.published ?? [];
  const isPublished = published.length > 0 && published.every((bug) => scene.bugs.includes(bug));
  const bug = isPublished ? '' : (scene.bugs[0] ?? '');
  const nodes = scene.nodes || 3;
  const change = (part: Partial<Scene>, from?: number): void =>
    onChange(
      {
        ...scene,
        nodes,
        acts: [],
        revision: undefined,
        run: undefined,
        recorded: undefined,
        ...part,
      },
      from,
    );
  const examples = BUG_SCENES[scene.protocol] ?? {};
  const chooseRules = (name: string): void => {
    const example = examples[name];
    if (example === undefined)
      return change({ bugs: name === PUBLISHED ? published : name === '' ? [] : [name] });
    const shown = { bugs: [name], nodes: BUG_SCENE_NODES, seed: example.seed, mode: undefined };
    change(shown, Math.max(0, example.wrong - LEAD_STEPS));
  };
  const offered = protocol?.bugs.filter(({ name }) => name in examples || name === bug) ?? [];
  const defaultMode = protocol?.modes[0]?.name;
  const about = protocol?.bugs.find(({ name }) => name === bug)?.breaks;
  return (
    <section class="setup" aria-label="Scene settings">
      <h2>Choose another scene</h2>
      <p class="row">
        <Choice
          name="Protocol"
          value={scene.protocol}
          onChange={(name) => change({ protocol: name, bugs: [], mode: undefined })}
        >
          {PROTOCOL_NAMES.map(option)}
        </Choice>
        <Choice name="Nodes" value={nodes} onChange={(text) => change({ nodes: Number(text) })}>
          {Array.from({ length: MAX_SCENE_NODES - MIN_SCENE_NODES + 1 }, (_, i) =>
            option(MIN_SCENE_NODES + i),
          )}
        </Choice>
        <label>
          Seed{' '}
          <input
            type="number"
            min={0}
            max={MAX_SCENE_SEED}
            // Every step renders the form again, which would reset a controlled field while the user types.
            key={scene.seed}
            defaultValue={String(scene.seed)}
            onChange={({ currentTarget }) => {
              const seed = toSeed(currentTarget.value);
              currentTarget.value = String(seed);
              change({ seed });
            }}
          />
        </label>
        {protocol !== undefined && protocol.modes.length > 1 && (
          <Choice
            name="Mode"
            value={scene.mode ?? defaultMode}
            onChange={(mode) => change({ mode: mode === defaultMode ? undefined : mode })}
          >
            {protocol.modes.map(({ name }) => option(name))}
          </Choice>
        )}
        {protocol !== undefined && (
          <Choice name="Rules" value={isPublished ? PUBLISHED : bug} onChange={chooseRules}>
            <option value="">correct</option>
            {protocol.published !== undefined && option(PUBLISHED)}
            {offered.length > 0 && (
              <optgroup label="With an injected bug">
                {offered.map(({ name, id }) => (
                  <option key={name} value={name}>{`${id} ${name}`}</option>
                ))}
              </optgroup>
            )}
          </Choice>
        )}
      </p>
      <p class="soft">
        {protocol?.name}: {protocol?.about}. {about === undefined ? '' : `Injected bug: ${about}.`}
      </p>
    </section>
  );
}

const PUBLISHED = 'as published';

function toSeed(text: string): number {
  return Math.min(MAX_SCENE_SEED, Math.max(0, Math.trunc(Number(text))));
}

function option(text: string | number) {
  return <option key={text}>{text}</option>;
}

interface ChoiceProps {
  readonly name: string;
  readonly value: string | number | undefined;
  readonly children: ComponentChildren;
  onChange(chosen: string): void;
}

function Choice({ name, value, children, onChange }: ChoiceProps) {
  return (
    <label>
      {name}{' '}
      <select value={value} onChange={({ currentTarget }) => onChange(currentTarget.value)}>
        {children}
      </select>
    </label>
  );
}
