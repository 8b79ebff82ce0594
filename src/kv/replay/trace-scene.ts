/** Converts named traces and explorer counterexamples into playground scenes, marking the step that fails. */
import type { Counterexample } from '../explore/explore.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { getProtocol } from '../scene/get-protocol.ts';
import { type Scene, recordedScene } from '../scene/scene.ts';
import type { NamedTrace } from './named-trace.ts';

/**
 * Converts a named trace into a recording that the playground can play. Returns undefined if the trace has no
 * violation.
 */
export function sceneOfTrace(trace: NamedTrace): Scene | undefined {
  // Explain the last violation, because earlier ones only lead up to it.
  const last = trace.broken.at(-1);
  if (last === undefined) return undefined;
  const { invariant, message } = last;
  const note = `${invariant}: ${message}`;
  const violationStep = trace.events.find(
    (event) => event.type === 'note' && event.text === note,
  )?.at;
  const protocol = getProtocol(trace.protocol);
  const explanation = explain(protocol, invariant, message);
  const bugs = trace.rules === 'published' ? (protocol.published ?? []) : [];
  return recordedScene(trace.protocol, bugs, {
    // A trace's description begins with its codes in the manual, as in `G3 (F1, M9), `.
    title: trace.about.replace(/^\w+ \([^)]*\), (.)/, (_, first: string) => first.toUpperCase()),
    wrong: { why: explanation, at: violationStep ?? trace.events.at(-1)?.at ?? 0 },
    again: `hermes replay ${trace.name} --rules ${trace.rules}`,
    events: trace.events,
  });
}

/**
 * Converts a model checker's counterexample into a recording that the playground can play. Its last step reaches the
 * violation.
 */
export function sceneOfPath(
  protocol: string,
  { about, again: command }: { readonly about: string; readonly again: string },
  { events, violation }: Counterexample,
): Scene {
  const explanation = explain(getProtocol(protocol), violation.name, violation.message);
  const anomaly = { why: explanation, at: events.at(-1)?.at ?? 0 };
  return recordedScene(protocol, [], { title: about, wrong: anomaly, again: command, events });
}

function explain(protocol: Protocol, invariant: string, message: string): string {
  const explanation = protocol.explainViolation?.(invariant, message);
  return explanation === undefined ? message : `${explanation}: ${message}`;
}
