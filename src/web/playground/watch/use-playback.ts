/** The playback state of a scene: its position, its speed and the user's actions. */
import { useCallback, useEffect, useRef, useState } from 'preact/hooks';
import { playScene } from '../../../kv/scene/play-scene.ts';
import type { Playback } from '../../../kv/scene/playback.ts';
import type { Intervention, Scene } from '../../../kv/scene/scene.ts';

/** The number of frames simulated in advance, so that each message's arrival is known when it is drawn. */
const LOOKAHEAD = 60;
export const SPEEDS = [0.5, 1, 2, 4, 8, 16, 32] as const;

export type UserAction = Intervention extends infer A
  ? A extends Intervention
    ? Omit<A, 'at'>
    : never
  : never;

export interface Play {
  readonly stage: Playback;
  /** The index of the current frame. */
  readonly at: number;
  readonly playing: boolean;
  /** The speed in frames per second. */
  readonly speed: number;
  seek(at: number): void;
  toggle(): void;
  /** Changes the speed by one level. */
  changeSpeed(by: 1 | -1): void;
  perform(action: UserAction): void;
  begin(scene: Scene, from?: number): void;
  /** Advances playback by `seconds` and returns the fractional position, whose integer part is `at`. */
  move(seconds: number): number;
}

export function usePlayback(first: Scene, autoplay: boolean): Play {
  const [stage, setStage] = useState(() => simulateAhead(playScene(first), 0));
  const [at, setAt] = useState(0);
  const [playing, setPlaying] = useState(autoplay);
  const [speed, setSpeed] = useState<number>(2);
  const positionRef = useRef(0);

  const seek = useCallback(
    (to: number) => {
      simulateAhead(stage, to);
      const clamped = Math.max(0, Math.min(to, stage.frames.length - 1));
      positionRef.current =
        Math.abs(clamped - positionRef.current) > 1.5 ? clamped : positionRef.current;
      setPlaying(false);
      setAt(clamped);
    },
    [stage],
  );
  const show = (next: Playback, to: number, plays: boolean): void => {
    positionRef.current = to;
    setStage(simulateAhead(next, to));
    setAt(to);
    setPlaying(plays);
  };
  const move = (seconds: number): number => {
    const last = stage.frames.length - 1;
    if (!playing) {
      const distance = at - positionRef.current;
      positionRef.current += Math.sign(distance) * Math.min(Math.abs(distance), seconds * 4);
      return positionRef.current;
    }
    const { anomaly } = stage;
    const stop = anomaly !== undefined && at < anomaly.frame ? anomaly.frame : last;
    positionRef.current = Math.min(stop, positionRef.current + seconds * speed);
    const now = Math.floor(positionRef.current);
    if (now !== at) {
      simulateAhead(stage, now);
      setAt(now);
    }
    if (now === stop) setPlaying(false);
    return positionRef.current;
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
    changeSpeed: (by) => {
      const index = SPEEDS.findIndex((one) => one === speed) + by;
      setSpeed(SPEEDS[Math.max(0, Math.min(SPEEDS.length - 1, index))] as number);
    },
    perform: (action) => {
      if (stage.scene.recorded !== undefined) return;
      const acts = [
        ...stage.scene.acts.filter((act) => act.at < at),
        { ...action, at } as Intervention,
      ];
      show(playScene({ ...stage.scene, acts }, { stage, same: at }), at, playing);
      if (!playing) setAt(at + 1);
    },
    begin: (scene, from = 0) => show(playScene(scene), from, true),
  };
}

function simulateAhead(stage: Playback, at: number): Playback {
  stage.reach(at + LOOKAHEAD);
  return stage;
}
