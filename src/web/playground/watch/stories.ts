import { formatScene, parseScene } from '../../../kv/scene/scene.ts';

/** A story is an introductory scene that quickly reaches a consistency violation. The first story is the default. */
export interface Story {
  readonly about: string;
  /**
   * A description of the injected bug for readers who do not know the protocol. The default is the protocol's own
   * description.
   */
  readonly plain?: string;
  /** The scene, in URL fragment syntax. */
  readonly scene: string;
  /** The step at which the violation occurs. */
  readonly wrong: number;
}

export const STORIES: readonly Story[] = [
  {
    about: 'Acknowledged too early',
    plain: 'a server acknowledges a write before all the others have received it',
    scene: withCurrentRevision('protocol=hermes&nodes=3&seed=3&bug=commit-before-all-acks'),
    wrong: 7,
  },
  {
    about: 'Quorum too small',
    plain: 'a server treats one response fewer than a majority as a quorum',
    scene: withCurrentRevision('protocol=abd&nodes=3&seed=5&bug=one-too-few'),
    wrong: 7,
  },
  {
    about: 'Dirty read in a chain',
    plain: 'a server returns a value that has not reached all the others',
    scene: withCurrentRevision('protocol=craq&nodes=3&seed=12&bug=read-dirty'),
    wrong: 5,
  },
  {
    about: 'Stale reads',
    scene: withCurrentRevision('protocol=zab&nodes=3&seed=8&mode=local'),
    wrong: 11,
  },
];

function withCurrentRevision(text: string): string {
  return formatScene({ ...parseScene(text), revision: undefined });
}
