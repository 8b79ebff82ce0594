/** Scenes for browsers, made of named traces and explored paths, with the step at which they went wrong. */
import type { Counterexample } from '../explore/explore.ts';
import type { Protocol } from '../protocols/protocol.ts';
import { protocolNamed } from '../scene/protocol-named.ts';
import { type Scene, toldScene } from '../scene/scene.ts';
import type { NamedTrace } from './named-trace.ts';

/** Undefined: nothing goes wrong in it. */
export function sceneOfTrace(trace: NamedTrace): Scene | undefined {
  // The last broken invariant is the outcome; those before lead to it.
  const last = trace.broken.at(-1);
  if (last === undefined) return undefined;
  const { invariant, message } = last;
  const note = `${invariant}: ${message}`;
  const at = trace.events.find((event) => event.type === 'note' && event.text === note)?.at;
  const why = meaning(protocolNamed(trace.protocol), invariant, message);
  return toldScene(trace.protocol, [], {
    title: trace.about,
    wrong: { why, at: at ?? trace.events.at(-1)?.at ?? 0 },
    again: `hermes replay ${trace.name} --rules ${trace.rules}`,
    events: trace.events,
  });
}

/** The scene of a shortest path to a wrong state, which its last step reaches. */
export function sceneOfPath(
  protocol: string,
  { about, again }: { readonly about: string; readonly again: string },
  { events, violation }: Counterexample,
): Scene {
  const why = meaning(protocolNamed(protocol), violation.name, violation.message);
  const wrong = { why, at: events.at(-1)?.at ?? 0 };
  return toldScene(protocol, [], { title: about, wrong, again, events });
}

function meaning(protocol: Protocol, invariant: string, found: string): string {
  const means = protocol.means?.(invariant, found);
  return means === undefined ? found : `${means}: ${found}`;
}
