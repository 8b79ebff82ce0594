/**
 * A scene describes a small cluster, its clients and the user's interventions. It is one line of text in the page's
 * URL, and the same line produces the same steps everywhere.
 *
 *     protocol=hermes&revision=9&nodes=3&seed=4&bug=published-rmw&do=12.kill.n1,30.restart.n1
 */
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId } from '../../base/operation.ts';
import type { ShownEvent } from '../../base/trace-event.ts';
import { UserError } from '../../base/user-error.ts';
import { getBug } from '../protocols/get-bug.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { formatRun, parseRun, type RunText } from '../sim/run-text.ts';
import { getProtocol } from './get-protocol.ts';

/** An intervention by the user after `at` steps. `message` is a message's name in the step list, such as `12>n2`. */
export type Intervention = { readonly at: number } & (
  | { readonly do: 'kill' | 'restart' | 'write' | 'read'; readonly node: NodeId }
  | { readonly do: 'cut' | 'heal'; readonly node: NodeId; readonly other: NodeId }
  | { readonly do: 'drop' | 'delay' | 'deliver'; readonly message: string }
);

/** A trace that was recorded by the explorer or a script. */
export interface RecordedTrace {
  /** A description of what the trace shows. */
  readonly title: string;
  /** The anomaly that the trace ends in and the step at which it occurs, if known. */
  readonly wrong?: { readonly at: number; readonly why: string } | undefined;
  /** The command that reproduces the trace, if there is one. */
  readonly again?: string;
  readonly events: readonly ShownEvent[];
}

export interface Scene {
  readonly protocol: string;
  /** The revision of the protocol whose defaults apply. The default is the current one. */
  readonly revision?: number | undefined;
  readonly nodes: number;
  readonly seed: number;
  /** The names of the injected bugs, including those that restore the published rules. */
  readonly bugs: readonly string[];
  /** The name of the mode. The default is the protocol's first. */
  readonly mode?: string | undefined;
  /** The user's actions, such as killing a node or dropping a message, in step order and with at most one per step. */
  readonly acts: readonly Intervention[];
  /**
   * A recorded schedule of steps to play instead of random client requests. Its configuration overrides the scene's
   * other settings.
   */
  readonly run?: RunText | undefined;
  /** A recorded trace to display instead of simulating the scene. */
  readonly recorded?: RecordedTrace | undefined;
}

const PARTS = [
  'protocol',
  'revision',
  'nodes',
  'seed',
  'mode',
  'bug',
  'rules',
  'do',
  'run',
  'told',
];

export const MIN_SCENE_NODES = 2;
export const MAX_SCENE_NODES = 7;
export const MAX_SCENE_SEED = 2 ** 32;

/** Formats a scene in the syntax that `parseScene` reads. */
export function formatScene(scene: Scene): string {
  const { protocol, nodes, seed, mode, bugs, acts, run, recorded } = scene;
  if (recorded !== undefined)
    return `told=${encodeURIComponent(JSON.stringify({ protocol, bugs, ...recorded }))}`;
  const revision = scene.revision ?? getProtocol(protocol).revision;
  const parts = run
    ? [`run=${encodeURIComponent(formatRun(run))}`]
    : [`protocol=${protocol}`, `revision=${revision}`, `nodes=${nodes}`, `seed=${seed}`];
  if (mode !== undefined && run === undefined) parts.push(`mode=${mode}`);
  if (bugs.length > 0 && run === undefined) parts.push(`bug=${bugs.join(',')}`);
  if (acts.length > 0) parts.push(`do=${acts.map(formatIntervention).join(',')}`);
  return parts.join('&');
}

function formatIntervention(intervention: Intervention): string {
  const words = [intervention.at, intervention.do];
  if ('message' in intervention)
    return [...words, intervention.message.replace('>', '~')].join('.');
  return [
    ...words,
    nodeName(intervention.node),
    ...('other' in intervention ? [nodeName(intervention.other)] : []),
  ].join('.');
}

/** Parses the text form of a scene. Throws a `UserError` that quotes the invalid part. */
export function parseScene(text: string): Scene {
  const parts = new Map(
    text
      .split('&')
      .filter(Boolean)
      .map((part) => {
        const separatorIndex = part.indexOf('=');
        return [
          part.slice(0, separatorIndex),
          decodeURIComponent(part.slice(separatorIndex + 1)),
        ] as const;
      }),
  );
  if ([...parts.keys()].some((part) => !PARTS.includes(part)))
    throw new UserError(
      'The link is incomplete or damaged.',
      'Make sure that you copied all of it.',
    );
  const acts = (parts.get('do') ?? '').split(',').filter(Boolean).map(parseIntervention);
  const traceText = parts.get('told');
  if (traceText !== undefined) return parseRecordedScene(traceText);
  const steps = parts.get('run');
  if (steps !== undefined) return scheduleScene(parseRun(steps), acts);
  const list = (name: string): string[] => (parts.get(name) ?? '').split(',').filter(Boolean);
  const name = parts.get('protocol') ?? (PROTOCOL_NAMES[0] as string);
  const protocol = getProtocol(name);
  const publishedBugs = parts.get('rules') === 'published' ? (protocol.published ?? []) : [];
  const namedBugs = list('bug').map((bug) => getBug(protocol, bug).name);
  return {
    protocol: name,
    // Links refer to steps by number, so one without a revision must keep the first defaults.
    revision: parseInteger('revision', parts.get('revision') ?? '1', 1, protocol.revision),
    nodes: parseInteger('nodes', parts.get('nodes') ?? '3', MIN_SCENE_NODES, MAX_SCENE_NODES),
    seed: parseInteger('seed', parts.get('seed') ?? '1', 0, MAX_SCENE_SEED),
    bugs: [...new Set([...publishedBugs, ...namedBugs])],
    mode: validateMode(protocol, parts.get('mode')),
    acts,
  };
}

function validateMode({ name, modes }: Protocol, wanted: string | undefined): string | undefined {
  if (wanted === undefined || modes.some((mode) => mode.name === wanted)) return wanted;
  throw new UserError(
    `${name} has no mode "${wanted}".`,
    `Available modes: ${modes.map((mode) => mode.name).join(', ')}.`,
  );
}

function parseRecordedScene(text: string): Scene {
  try {
    const { protocol, bugs, ...recorded } = JSON.parse(text) as RecordedTrace &
      Pick<Scene, 'protocol' | 'bugs'>;
    return recordedScene(protocol, bugs, recorded);
  } catch (error) {
    throw new UserError(
      `Cannot read the recorded trace: ${(error as Error).message}.`,
      'Make sure that you copied the whole link.',
    );
  }
}

/** Builds the scene for a recorded trace. */
export function recordedScene(
  protocol: string,
  bugs: readonly string[],
  recorded: RecordedTrace,
): Scene {
  return { protocol, bugs, nodes: 0, seed: 0, acts: [], recorded };
}

/** Builds a scene that plays a recorded schedule of steps, such as one that `hermes shrink` writes. */
export function scheduleScene(run: RunText, acts: readonly Intervention[] = []): Scene {
  const { nodes, bugs, seed } = run.config;
  return { protocol: run.protocol, nodes, bugs, seed: seed ?? 0, acts, run };
}

function parseInteger(name: string, text: string, min: number, max: number): number {
  const number = Number(text);
  if (Number.isInteger(number) && number >= min && number <= max) return number;
  throw new UserError(`Invalid ${name}=${text}: expected an integer from ${min} to ${max}.`);
}

function parseIntervention(text: string): Intervention {
  const [at = '', verb = '', first = '', second = ''] = text.split('.');
  const node = nodeId(first);
  const other = nodeId(second);
  const stepField = { at: Number(at) };
  if (/^\d+$/.test(at))
    switch (verb) {
      case 'kill':
      case 'restart':
      case 'write':
      case 'read':
        if (node !== undefined) return { ...stepField, do: verb, node };
        break;
      case 'cut':
      case 'heal':
        if (node !== undefined && other !== undefined)
          return { ...stepField, do: verb, node, other };
        break;
      case 'drop':
      case 'delay':
      case 'deliver':
        if (first !== '') return { ...stepField, do: verb, message: first.replace('~', '>') };
        break;
      default:
    }
  throw new UserError(`Invalid action "${text}".`, 'Examples: 12.kill.n1, 20.cut.n1.n2');
}
