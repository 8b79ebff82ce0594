/** The result of one check of `hermes doctor`. */
export interface Finding {
  readonly group: 'machine' | 'clusters' | 'faults' | 'hosts' | 'programs';
  /** A short, stable name. Scripts read it from the `--json` output. */
  readonly name: string;
  readonly works: boolean;
  /** Whether every cluster requires this feature. */
  readonly needed: boolean;
  /** A short description of what was observed. */
  readonly description: string;
  /** A one-sentence suggestion for fixing the problem. */
  readonly fix?: string;
}

export function passed(
  group: Finding['group'],
  name: string,
  description: string,
  needed = false,
): Finding {
  return { group, name, works: true, needed, description };
}

export function failed(
  group: Finding['group'],
  name: string,
  description: string,
  fix: string,
  needed = false,
): Finding {
  return { group, name, works: false, needed, description, fix };
}
