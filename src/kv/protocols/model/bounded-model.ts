/** Builds the parts of a model that depend only on the bounds, which is everything except the environment. */
import { type Protocol, scaledTiming } from '../protocol.ts';
import { type Bounds, LINEARIZABILITY } from './bounds.ts';
import type { ClientRequest } from './clients.ts';
import type { Model } from './model.ts';

export function boundedModel(
  protocol: Protocol,
  bounds: Bounds,
  requests: readonly ClientRequest[],
): Omit<Model, 'environment'> {
  const members = Array.from({ length: bounds.nodes }, (_, id) => id);
  const invariants = Object.entries(protocol.machine.invariants);
  const isWanted = (name: string): boolean => bounds.invariants?.includes(name) ?? true;
  return {
    protocol,
    configs: members.map((self) => ({
      self,
      members,
      timing: scaledTiming(protocol),
      options: bounds.options,
      bugs: new Set(bounds.bugs),
      seed: undefined,
    })),
    network: bounds.network,
    timer: () => (bounds.resends > 0 ? 'charged' : 'never'),
    requests: new Map(requests.map(({ id, command }) => [id, command])),
    probes: [],
    probesWait: false,
    invariants: Object.fromEntries(invariants.filter(([name]) => isWanted(name))),
    linearizable: isWanted(LINEARIZABILITY),
    abstraction: protocol.abstraction ?? {},
    reduce: bounds.reduce,
    symmetricGroups: [],
  };
}
