/**
 * A configuration of a system together with the guarantees that it provides, such as local reads that may be stale.
 * Built-in protocols and third-party systems share this type, and `--mode` selects a mode by name.
 */
export interface Mode {
  /** The name of the mode, in kebab case. */
  readonly name: string;
  /**
   * The checks that every history in this mode must pass, named as in `hermes check`: `linearizable`, `causal`,
   * `monotonic-reads` and so on. It is a list because some guarantees do not imply each other.
   */
  readonly promises: readonly string[];
  /**
   * The vendor's statement of each promise in Markdown, keyed by the check that tests it. It may also name the checks of
   * single workloads, such as `kafka`.
   */
  readonly documented?: Readonly<Record<string, string>>;
  /** The promises that no caveat of this mode excuses. */
  readonly unconditional?: readonly string[];
  /** A one-line description for `--help` and tables. */
  readonly about: string;
  /** The first version of the system that has this mode. */
  readonly minVersion?: string;
  /**
   * A sentence that says where `promises` exceeds the vendor's documented guarantees. It is printed with the verdict,
   * so that documented behavior is not reported as a bug.
   */
  readonly caveat?: string;
  /** Caveats that apply to a single workload, keyed by workload name. */
  readonly workloadCaveats?: Readonly<Record<string, string>>;
  /**
   * Caveats that apply only under a fault, keyed by kind (`power`) or by shape (`kill:all`). `hermes hunt` avoids every
   * mode, workload and fault that has a caveat. The key `kill+power` applies to `--nemesis steps` with both kinds, and
   * suits a system that promises to keep only acknowledged writes.
   */
  readonly faultCaveats?: Readonly<Record<string, string>>;
}

/** The mode of most systems, and the default for the built-in store. */
export const LINEARIZABLE: Mode = {
  name: 'linearizable',
  promises: ['linearizable'],
  about: 'every operation takes effect atomically between its invocation and its response',
};
