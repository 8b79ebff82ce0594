/** The playback state of a scene: its position, its speed and the user's actions. */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { playScene } from '../../../kv/scene/play-scene.ts';
import type { Played } from '../../../kv/scene/played.ts';
import type { Act, Scene } from '../../../kv/scene/scene.ts';

/** The number of frames simulated in advance, so that each message's arrival is known when it is drawn. */
const AHEAD = 60;
export const SPEEDS = [0.5, 1, 2, 4, 8, 16, 32] as const;

export type Deed = Act extends infer A ? (A extends Act ? Omit<A, 'at'> : never) : never;

export interface Play {
  readonly stage: Played;
  /** The index of the current frame. */
  readonly at: number;
  readonly playing: boolean;
  /** The speed in frames per second. */
  readonly speed: number;
  seek(at: number): void;
  toggle(): void;
  /** Changes the speed by one level. */
  hurry(by: 1 | -1): void;
  perform(deed: Deed): void;
  begin(scene: Scene): void;
  /** Advances playback by `seconds` and returns the fractional position, whose integer part is `at`. */
  move(seconds: number): number;
}

export function usePlay(first: Scene, playsAtOnce: boolean): Play {
  const [stage, setStage] = useState(() => staged(playScene(first), 0));
  const [at, setAt] = useState(0);
  const [playing, setPlaying] = useState(playsAtOnce);
  const [speed, setSpeed] = useState<number>(2);
  const placeRef = useRef(0);

  const seek = useCallback(
    (to: number) => {
      staged(stage, to);
      const there = Math.max(0, Math.min(to, stage.frames.length - 1));
      placeRef.current = Math.abs(there - placeRef.current) > 1.5 ? there : placeRef.current;
      setPlaying(false);
      setAt(there);
    },
    [stage],
  );
  const show = (next: Played, to: number, plays: boolean): void => {
    placeRef.current = to;
    setStage(staged(next, to));
    setAt(to);
    setPlaying(plays);
  };
  const move = (seconds: number): number => {
    const last = stage.frames.length - 1;
    if (!playing) {
      const left = at - placeRef.current;
      placeRef.current += Math.sign(left) * Math.min(Math.abs(left), seconds * 4);
      return placeRef.current;
    }
    const { wrong } = stage;
    const stop = wrong !== undefined && at < wrong.frame ? wrong.frame : last;
    placeRef.current = Math.min(stop, placeRef.current + seconds * speed);
    const now = Math.floor(placeRef.current);
    if (now !== at) {
      staged(stage, now);
      setAt(now);
    }
    if (now === stop) setPlaying(false);
    return placeRef.current;
  };
  useEffect(() => {
    const stop = (): void => {
      if (document.hidden) setPlaying(false);
    };
    document.addEventListener('visibilitychange', stop);
    return () => document.removeEventListener('visibilitychange', stop);
  }, []);
  return {
    stage,
    at,
    playing,
    speed,
    seek,
    move,
    toggle: () => setPlaying(!playing && (at < stage.frames.length - 1 || !stage.over)),
    hurry: (by) => {
      const index = SPEEDS.findIndex((one) => one === speed) + by;
      setSpeed(SPEEDS[Math.max(0, Math.min(SPEEDS.length - 1, index))] as number);
    },
    perform: (deed) => {
      if (stage.scene.told !== undefined) return;
      const acts = [...stage.scene.acts.filter((act) => act.at < at), { ...deed, at } as Act];
      show(playScene({ ...stage.scene, acts }, { stage, same: at }), at, playing);
      if (!playing) setAt(at + 1);
    },
    begin: (scene) => show(playScene(scene), 0, true),
  };
}

function staged(stage: Played, at: number): Played {
  stage.reach(at + AHEAD);
  return stage;
}
