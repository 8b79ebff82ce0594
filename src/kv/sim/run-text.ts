/**
 * Formats a run as a readable list of steps, each annotated with its effects and the resulting key states. `parseRun`
 * reads the same text: a `world {…}` line followed by one step per line. Everything after `#` is a comment.
 */
import { nodeName } from '../../base/node-name.ts';
import type { NodeId, Outcome } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { replay, type ReplayOptions } from './replay.ts';
import { formatStep, parseStep, type Step } from './step.ts';
import { type Envelope, NULL_WATCHER, type Watcher } from './watcher.ts';
import type { World } from './world.ts';
import type { WorldConfig } from './world-config.ts';

/** A parsed step list: the protocol, the configuration of the simulated cluster, and the steps. */
export interface RunText {
  readonly protocol: string;
  readonly config: WorldConfig;
  readonly steps: readonly Step[];
}

/** Formats a run. The steps are replayed with invariants enabled to produce the comments. */
export function formatAnnotatedRun(
  protocol: Protocol,
  config: WorldConfig,
  steps: readonly Step[],
  options: ReplayOptions = {},
): string {
  const comments: string[][] = [];
  const annotator = new StepAnnotator(protocol);
  const { failure } = replay(protocol, config, steps, {
    ...options,
    watcher: annotator.watcher,
    onStep: (step, world) => comments.push([formatStep(step), annotator.take(step, world)]),
  });
  const width = Math.min(48, Math.max(...comments.map(([step]) => (step as string).length), 0));
  const lines = comments.map(
    ([step, comment]) => `${(step as string).padEnd(width)}  # ${comment}`,
  );
  const end = failure ? `${failure.kind} ${failure.name}: ${failure.message}`.split('\n') : [];
  return [
    formatHeader(protocol.name, { revision: protocol.revision, ...config }),
    ...lines,
    ...end.map((line) => `# ${line}`),
    '',
  ].join('\n');
}

/** Formats a run without comments, in the syntax that `parseRun` reads. */
export function formatRun({ protocol, config, steps }: RunText): string {
  return [formatHeader(protocol, config), ...steps.map(formatStep)].join('\n');
}

function formatHeader(protocol: string, config: WorldConfig): string {
  return `world ${JSON.stringify({ protocol, ...config })}`;
}

/** Parses the output of `formatAnnotatedRun` or `formatRun`. Throws a `UserError` for any other text. */
export function parseRun(text: string): RunText {
  const lines = text.split('\n');
  const header = lines.find((line) => line.startsWith('world '));
  if (header === undefined)
    throw new UserError('The step list has no world line.', 'Its first line must be: world {…}');
  const { protocol, ...config } = parseHeader(header);
  const steps = lines
    .filter((line) => line !== header)
    .map(parseStep)
    .filter((step) => step !== undefined);
  // A step list without a revision uses the defaults of the first.
  return { protocol, config: { ...config, revision: config.revision ?? 1 }, steps };
}

function parseHeader(line: string): WorldConfig & { readonly protocol: string } {
  try {
    return JSON.parse(line.slice('world '.length)) as WorldConfig & { readonly protocol: string };
  } catch {
    throw new UserError(
      'The world line of the step list is invalid.',
      'Expected a JSON object after "world".',
    );
  }
}

/** Collects the effects of each step. */
class StepAnnotator {
  readonly #protocol: Protocol;
  #sent: Envelope[] = [];
  #responses: [number, Outcome][] = [];
  readonly watcher: Watcher = {
    ...NULL_WATCHER,
    sent: (envelope) => this.#sent.push(envelope),
    responded: (request, outcome) => this.#responses.push([request, outcome]),
  };
  /** The text of each message by name, for the steps that deliver it. */
  readonly #messageTexts = new Map<string, string>();
  #lastStates: readonly string[] = [];

  constructor(protocol: Protocol) {
    this.#protocol = protocol;
  }

  take(step: Step, world: World): string {
    const parts = [
      this.#received(step),
      this.#messages(),
      ...this.#responses.map(
        ([request, outcome]) => `response to ${request}: ${formatOutcome(outcome)}`,
      ),
      this.#states(world),
    ];
    this.#sent = [];
    this.#responses = [];
    return parts.filter((part) => part !== '').join('; ');
  }

  #received(step: Step): string {
    return step.do === 'deliver' || step.do === 'drop'
      ? `${step.do === 'drop' ? 'lost' : 'got'} ${this.#messageTexts.get(messageKey(step)) ?? '?'}`
      : '';
  }

  #messages(): string {
    const byText = new Map<string, NodeId[]>();
    for (const envelope of this.#sent) {
      const text = this.#protocol.show(envelope.message);
      this.#messageTexts.set(messageKey(envelope), `${text} from ${nodeName(envelope.from.id)}`);
      byText.set(text, [...(byText.get(text) ?? []), envelope.to]);
    }
    return [...byText]
      .map(([text, to]) => `sends ${text} to ${to.map(nodeName).join(' ')}`)
      .join(', ');
  }

  /** Formats the state at each node of every key that has changed. */
  #states(world: World): string {
    const texts = world.config.keys.map((_, key) => formatKey(world, key));
    const changedKeyTexts = texts.filter((text, key) => text !== this.#lastStates[key]);
    this.#lastStates = texts;
    return changedKeyTexts.join(' | ');
  }
}

function messageKey(m: { cause: number; to: number; nth: number }): string {
  return `${m.cause}>${m.to}/${m.nth}`;
}

function formatKey(world: World, key: number): string {
  const nodes = world.hosts.map((host) => {
    if (!host.up) return `${nodeName(host.id)} down`;
    const { value, ts, state } = world.protocol.peek(host.state, `k${key}`);
    const text = value === null ? 'nil' : new TextDecoder().decode(value);
    return `${nodeName(host.id)} ${state} ${ts}=${text}`;
  });
  return `k${key}: ${nodes.join(', ')}`;
}

function formatOutcome(outcome: Outcome): string {
  if (outcome.type !== 'ok') {
    const hasObservedValue = outcome.type === 'fail' && outcome.observed !== undefined;
    return `${outcome.type} ${outcome.error}${hasObservedValue ? ` (${JSON.stringify(outcome.observed)})` : ''}`;
  }
  const result = outcome.result === undefined ? '' : ` → ${JSON.stringify(outcome.result)}`;
  return `ok ${JSON.stringify(outcome.value)}${result}`;
}
