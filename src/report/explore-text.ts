/** Formats the result of a model-checking run: the verdict, the statistics and any counterexample. */
import { count, duration, plural } from '../base/format.ts';
import { drawText } from '../base/diagram/draw-text.ts';
import type { Counterexample, ExploreResult } from '../kv/explore/explore.ts';
import type { Search } from '../kv/explore/search.ts';
import { type Line, labelled, painter, wantsColor } from './text.ts';

export interface ExploreContext {
  /** A description of the configuration that the model checker explored. */
  readonly about: string;
  /** The command that repeats the exploration. */
  readonly again: string;
}

/** Formats the result of a model-checking run for the terminal. The text ends with a line break. */
export function exploreText(result: ExploreResult, { about, again }: ExploreContext): string {
  const { counterexample, search } = result;
  const lines: Line[] = [
    ['explored', about],
    ['states', statesText(search)],
    ['rate', rateText(result)],
  ];
  const diagramLines = counterexample === undefined ? [] : ['', drawCounterexample(counterexample)];
  if (counterexample !== undefined) {
    lines.push(['steps', `${counterexample.steps.length}; step through them with --step`]);
    lines.push(['repeat', again]);
  } else if (result.valid === 'unknown') lines.push(['try', suggestNextStep(result)]);
  return [verdictLine(result), ...lines.flatMap(labelled), ...diagramLines, ''].join('\n');
}

function verdictLine({ valid, end, search, counterexample }: ExploreResult): string {
  const paint = painter(wantsColor(process.stdout, process.env));
  if (counterexample !== undefined) {
    const { name, message } = counterexample.violation;
    return `${paint('red', '✘ invalid')}   ${name}: ${message}`;
  }
  if (valid === true) {
    const summary = 'every state satisfies all checked properties';
    return `${paint('green', '✔ valid')}   ${summary} (${count(search.distinct)})`;
  }
  const why = end.type === 'limit' ? LIMIT_REASONS[end.limit] : 'it was interrupted';
  return `${paint('yellow', '? unknown')}   no violation was found, but ${why}`;
}

const LIMIT_REASONS = {
  states: 'the state limit was reached',
  depth: 'the depth limit was reached',
  bytes: 'the memory limit was reached',
  walks: 'random walks are not exhaustive',
} as const;

function suggestNextStep({ end }: ExploreResult): string {
  if (end.type !== 'limit') return 'letting it finish';
  if (end.limit === 'walks') return '--order bfs, which visits every state';
  if (end.limit === 'bytes') return 'a larger --check-memory, or a smaller configuration';
  return `a larger --max-${end.limit}, or a smaller configuration`;
}

function statesText(search: Search): string {
  const walks = search.order === 'random' ? ` in ${plural(search.walks, 'walk')}` : '';
  return `${count(search.distinct)} distinct of ${count(search.generated)} generated${walks}, up to ${plural(search.depth, 'step')} from the start`;
}

function rateText({ search, seconds }: ExploreResult): string {
  const rate = count(Math.round(search.generated / Math.max(seconds, 1e-3)));
  const bytes = Math.round(search.bytes / search.distinct);
  return `${duration(seconds * 1000)}, ${rate} states/s, ${bytes} bytes per distinct state`;
}

/** Formats the progress line that is printed once per second. */
export function exploreProgress(search: Search, seconds: number): string {
  const rate = count(Math.round(search.generated / seconds));
  return `${duration(seconds * 1000)}   ${count(search.generated)} states, ${count(search.distinct)} distinct, depth ${search.depth}, ${rate} states/s`;
}

function drawCounterexample({ events, violation }: Counterexample): string {
  const notes = [`${violation.name}: ${violation.message}`];
  return drawText(events, { clock: 'steps', notes });
}

/** Returns the document that `hermes explore --json` prints. */
export function exploreDocument(result: ExploreResult, { about, again }: ExploreContext): object {
  const { search, seconds, valid, end, counterexample } = result;
  return {
    valid,
    end: end.type === 'limit' ? end.limit : end.type,
    explored: about,
    order: search.order,
    states: search.generated,
    distinct: search.distinct,
    depth: search.depth,
    seconds,
    statesPerSecond: Math.round(search.generated / Math.max(seconds, 1e-3)),
    bytesPerState: Math.round(search.bytes / search.distinct),
    again,
    ...(counterexample !== undefined && {
      violation: counterexample.violation,
      steps: counterexample.lines,
      trace: counterexample.events,
    }),
  };
}
