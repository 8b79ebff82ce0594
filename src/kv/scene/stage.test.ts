/** Checks that scenes are deterministic and that an intervention does not affect earlier frames. */
import { expect, test } from 'vitest';
import { PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { describeStep } from './describe-event.ts';
import { getProtocol } from './get-protocol.ts';
import { formatScene, parseScene } from './scene.ts';
import { Stage } from './stage.ts';

const SCENE = 'protocol=hermes&revision=1&nodes=3&seed=3&bug=commit-before-all-acks';

function played(text: string, frames: number): Stage {
  const stage = new Stage(parseScene(text));
  stage.reach(frames);
  return stage;
}

const describeFrames = ({ frames }: Stage): string[] =>
  frames.map(({ events }) => describeStep(events));

test('reports a premature response at its step, with the steps involved', () => {
  const { anomaly } = played(SCENE, 20);
  expect(anomaly).toMatchObject({ frame: 8, why: expect.stringContaining('returned nil') });
  expect([...(anomaly?.frames ?? [])]).toEqual([2, 6, 8]);
  expect(played(SCENE.replace(/&bug.*/, ''), 200).anomaly).toBeUndefined();
});

test("records interventions in the scene's text and leaves earlier frames unchanged", () => {
  const text = `${SCENE}&do=4.kill.n1,9.restart.n1,12.cut.n1.n2,15.write.n3,20.heal.n2.n1`;
  expect(formatScene(parseScene(text))).toBe(text);
  const calm = played(SCENE, 40);
  const disturbed = played(text, 40);
  expect(describeFrames(disturbed).slice(0, 5)).toEqual(describeFrames(calm).slice(0, 5));
  expect(describeFrames(disturbed)[5]).toBe('n1 crashes');
  expect(describeFrames(disturbed)).toEqual(describeFrames(played(text, 40)));
  expect(disturbed.frames[13]?.cuts).toEqual(new Set(['n1 n2']));
});

test('drops, delays and delivers messages by name', () => {
  const [flight] = played(SCENE, 3).frames[2]?.flights ?? [];
  const name = flight?.id.replace('>', '~');
  const after = (what: string): Stage => played(`${SCENE}&do=2.${what}.${name}`, 30);
  expect(describeFrames(after('drop'))[3]).toContain('is lost');
  expect(describeFrames(after('deliver'))[3]).toContain('receives INV');
  const late = after('delay').frames.findIndex(({ events }) =>
    events.some((event) => event.type === 'receive' && event.id === flight?.id),
  );
  expect(late === -1 || late > (flight?.ended ?? 0)).toBe(true);
});

test('drops a message that was shown while it waited for the disk', () => {
  const scene = `protocol=hermes&revision=${getProtocol('hermes').revision}&nodes=3&seed=3`;
  const { frames } = played(scene, 9);
  const at = frames.findIndex(({ events }) => events.some(({ type }) => type === 'send'));
  expect(describeFrames(played(scene, 9))[at]).toMatch(/client request.*sends INV/);
  const name = frames[at]?.flights[0]?.id.replace('>', '~');
  const dropped = describeFrames(played(`${scene}&do=${at}.drop.${name}`, 9));
  expect(dropped[at + 1]).toContain('is lost');
});

test.each(['abd', 'craq', 'raft', 'paxos', 'zab', 'epaxos', 'gryff', 'wpaxos', 'solo'])(
  '%s serves requests without anomalies',
  (protocol) => {
    const stage = played(`protocol=${protocol}&nodes=3&seed=1`, 60);
    expect(stage.anomaly).toBeUndefined();
    expect(describeFrames(stage).join()).toContain('responds: ok');
  },
);

test.each(PROTOCOL_NAMES)(
  '%s shows every message before it arrives, and then removes it',
  (protocol) => {
    const { revision } = getProtocol(protocol);
    for (const rest of ['seed=3', 'seed=4&do=9.kill.n1,30.restart.n1,40.cut.n2.n3']) {
      const { frames } = played(`protocol=${protocol}&revision=${revision}&nodes=3&${rest}`, 150);
      const ended = new Set<string>();
      for (const [step, { events, flights }] of frames.entries()) {
        expect(
          flights.filter(({ id }) => ended.has(id)),
          `step ${step}`,
        ).toEqual([]);
        const drawn = frames[step - 1]?.flights.map(({ id }) => id);
        for (const event of events) {
          if (event.type === 'receive') expect(drawn, `step ${step}`).toContain(event.id);
          if (event.type === 'receive' || event.type === 'drop') ended.add(event.id);
        }
      }
      expect(ended.size > 10 || protocol === 'solo').toBe(true);
    }
  },
);

test.each(['protocol=nothing', 'nodes=99', 'revision=99', 'bug=no-such', 'do=kill'])(
  'rejects %s',
  (text) => {
    expect(() => parseScene(text)).toThrow(
      /Unknown protocol|expected an integer|has no bug|Invalid action/,
    );
  },
);
