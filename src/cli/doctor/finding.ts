/** One thing that a machine can or cannot do, as it was measured. */
export interface Finding {
  readonly group: 'machine' | 'clusters' | 'faults' | 'hosts' | 'programs';
  /** Short and stable: scripts read it from `--json`. */
  readonly name: string;
  readonly works: boolean;
  /** True: without it, no cluster can run on this machine. */
  readonly needed: boolean;
  /** What was measured or said, in one clause. */
  readonly says: string;
  /** What to do about it, in one sentence; absent where nothing is to be done. */
  readonly mend?: string;
}

export function works(
  group: Finding['group'],
  name: string,
  says: string,
  needed = false,
): Finding {
  return { group, name, works: true, needed, says };
}

export function fails(
  group: Finding['group'],
  name: string,
  says: string,
  mend: string,
  needed = false,
): Finding {
  return { group, name, works: false, needed, says, mend };
}
