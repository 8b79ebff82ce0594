/**
 * What the explorer looks at of protocols with a leader. Every run begins under the same one, so that a change of
 * leader is the first thing that can go wrong; they come as often as the bounds say, and nothing else takes time.
 */
import { nodeName } from '../../../base/node-name.ts';
import type { NodeId } from '../../../base/operation.ts';
import type { Machine, ProtocolEvent } from '../machine.ts';
import type { Bounds } from '../model/bounds.ts';
import type { Model } from '../model/model.ts';
import { plainModel } from '../model/plain-model.ts';
import type { Protocol } from '../protocol.ts';
import { ScriptWorld } from '../script/script-world.ts';

/** A timer that goes off, and at which node. */
type Turn = readonly [node: NodeId, timer: string];

/**
 * @param election the timer after which a node wants to lead; `options`: in force unless the bounds name them
 * @param turns the timers after which somebody leads
 */
export function ledFromStart(
  protocol: Protocol,
  bounds: Bounds,
  election: string,
  options: Bounds['options'],
  turns: readonly Turn[] = [
    [0, election],
    [0, 'heartbeat'],
  ],
): Model {
  const led = { ...protocol, machine: machineLed(protocol, bounds.nodes, turns) };
  return {
    // What is never delivered is lost; and links repeat nothing, or the log would grow for ever.
    ...plainModel(led, { ...bounds, options: { ...options, ...bounds.options }, network: 'bag' }),
    timer: (name) => (name === election ? 'charged' : 'never'),
  };
}

/** The machine of a node that finds itself, in its first life, in a cluster with a leader. */
function machineLed(
  protocol: Protocol,
  nodes: number,
  turns: readonly Turn[],
): Machine<unknown, unknown, unknown, unknown, unknown> {
  const { machine } = protocol;
  const events: (readonly [NodeId, ProtocolEvent])[] = [];
  const world = new ScriptWorld(
    { protocol, nodes, bugs: new Set(), options: {}, bearsAnew: true },
    false,
    { ...SILENT, happened: (node, event) => events.push([Number(node.name.slice(1)) - 1, event]) },
  );
  for (const [node, timer] of turns) {
    world.fire(world.node(nodeName(node)), timer);
    world.settle();
  }
  return {
    ...machine,
    init(config, boot, nowUs, out) {
      if (boot.incarnation !== 1) return machine.init(config, boot, nowUs, out);
      const { state, disk, timers } = world.node(nodeName(config.self));
      for (const record of disk.records()) out.append(record);
      for (const timer of timers.keys()) out.setTimer(timer, 1);
      for (const [node, event] of events) if (node === config.self) out.event(event);
      return machine.load(machine.save(state), config);
    },
  };
}

const SILENT = {
  began() {},
  sent() {},
  replied() {},
  ended() {},
  dropped() {},
  crashed() {},
  broke() {},
};
