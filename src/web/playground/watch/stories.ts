/** Scenes to begin with: each ends soon with a client that got a wrong answer. The first is what a newcomer sees. */
export interface Story {
  readonly about: string;
  /** The planted mistake, for somebody who does not know the protocol; absent: as the protocol says it. */
  readonly plain?: string;
  /** As the address has it. */
  readonly scene: string;
  /** Step at which it went wrong. */
  readonly wrong: number;
}

export const STORIES: readonly Story[] = [
  {
    about: 'Answered too early',
    plain: 'a server says that a write is done before all the others have heard of it',
    scene: 'protocol=hermes&nodes=3&seed=3&bug=commit-before-all-acks',
    wrong: 8,
  },
  {
    about: 'No real majority',
    plain: 'a server asks one other too few, and takes that for a majority',
    scene: 'protocol=abd&nodes=3&seed=5&bug=one-too-few',
    wrong: 7,
  },
  {
    about: 'A chain read too soon',
    plain: 'a server shows a value that not all the others have yet',
    scene: 'protocol=craq&nodes=3&seed=1&bug=read-dirty',
    wrong: 26,
  },
  {
    about: 'Reads that may be old',
    scene: 'protocol=zab&nodes=3&seed=8&mode=local',
    wrong: 11,
  },
];
