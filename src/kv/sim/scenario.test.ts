import { HERMES_TIMING } from '../protocols/hermes/timing.ts';
import { scaledTiming } from '../protocols/protocol.ts';
import { describe, expect, test } from 'vitest';
import { SCRIPTED } from './hermes.case.ts';
import { drawScenario, type Scenario } from './scenario.case.ts';
import { installLatestView } from './scripted-views.case.ts';
import { NO_DEADLINE } from './step.ts';
import { World } from './world.ts';

const seeds = Array.from({ length: 300 }, (_, i) => i + 1);

test('the same seed gives the same scenario, and a different seed a different one', () => {
  expect(drawScenario(5)).toEqual(drawScenario(5));
  expect(drawScenario(5)).not.toEqual(drawScenario(6));
});

test('applies the limits without changing the other random choices', () => {
  for (const seed of seeds) {
    const free = drawScenario(seed, { nodes: [3] });
    const bound = drawScenario(seed, {
      nodes: [3],
      bugs: ['x'],
      options: { o3: true },
      deadlines: false,
    });
    expect(bound.world.options).toEqual({ o3: true });
    expect([bound.deadlineUs, bound.patienceUs]).toEqual([NO_DEADLINE, 0]);
    expect(bound.links).toEqual(free.links);
    expect(bound.disturbances).toEqual(free.disturbances);
    expect(bound.world.timing).toEqual(free.world.timing);
  }
});

describe('over many seeds', () => {
  const scenarios = seeds.map((seed) => drawScenario(seed, { crashes: true, views: true }));
  const some = (what: (s: Scenario) => boolean): void => {
    const count = scenarios.filter(what).length;
    expect(count).toBeGreaterThan(10);
    expect(count).toBeLessThan(scenarios.length);
  };

  test('every fault type occurs in some scenarios and not in others', () => {
    for (const kind of ['cut', 'stall', 'crash'] as const)
      some((s) => s.disturbances.some((d) => d.kind === kind));
    some((s) => s.links.some((model) => model.loss[0] > 0));
    some((s) => s.links.some((model) => model.repeat[0] > 0));
    some((s) => s.links.some((model) => model.ordered));
    some((s) => s.world.clocks !== undefined);
    some((s) => s.deadlineUs < NO_DEADLINE);
    some((s) => s.patienceUs > 0);
  });

  test('a node loses its lease before any view without it is installed', () => {
    for (const { world, disturbances } of scenarios) {
      const commands = disturbances.filter((d) => d.kind === 'admin');
      for (const { words, atUs } of commands) {
        if (words[0] !== 'view') continue;
        for (let id = 0; id < world.nodes; id++) {
          if (words[2]?.split(',').includes(`n${id + 1}`)) continue;
          const withdrawn = commands.find((d) => d.node === id && d.words[0] === 'lease');
          expect(withdrawn?.atUs).toBeLessThan(atUs);
        }
      }
    }
  });
});

describe('a scripted membership', () => {
  const world = (): World =>
    new World(SCRIPTED, {
      nodes: 3,
      timing: scaledTiming({ timing: HERMES_TIMING }),
      options: {},
      bugs: [],
      seed: null,
      keys: ['register'],
    });
  const epochs = (w: World): unknown[] =>
    w.hosts.map((host) => w.protocol.machine.status(host.state, 0).epoch);

  test.each([['view'], ['view', 'x', 'n1'], ['view', '2', 'm1'], ['lease', 'some'], ['go']])(
    'rejects the invalid command %s %s %s',
    (...words) => {
      expect(world().admin(0, words)).toBe(false);
    },
  );

  test('installs the latest view everywhere, without nodes that lost their memory', () => {
    const w = world();
    expect(w.admin(0, ['view', '2', 'n1,n2'])).toBe(true);
    installLatestView(w);
    expect(epochs(w)).toEqual([2, 2, 0]);
    w.crash(1);
    w.restart(1);
    installLatestView(w);
    expect(epochs(w)).toEqual([3, 0, 0]);
    expect(w.protocol.machine.status(w.hosts[0]?.state, 0).members).toEqual([{ id: 0, inc: 1 }]);
  });
});
