/** The values that a target stores for a cluster. The supervisor owns them, and each connection to it has a copy. */
import { isOpaque } from '../../base/secret-rules.ts';
import { rememberCredentials, rememberLikelySecrets } from '../../base/secrets.ts';

/** Strings that all hooks and clients of a cluster share, also across processes. They last as long as the cluster. */
export interface TargetState {
  get(name: string): string | undefined;
  /** Resolves once the value is stored. hermes masks it if it looks random, or if the name denotes a token or a password. */
  set(name: string, value: string): Promise<void>;
  entries(): [name: string, value: string][];
}

export type StateEntries = ReturnType<TargetState['entries']>;

/** The values are private members, so that printing or storing a node does not disclose them. */
export class StateCopy implements TargetState {
  #values = new Map<string, string>();
  readonly #store: (name: string, value: string) => unknown;

  /** `store` must result in a call of `replace`. Without it, only this process has the state. */
  constructor(store?: (name: string, value: string) => unknown) {
    this.#store = store ?? ((name, value) => this.replace([...this.#values, [name, value]]));
  }

  get(name: string): string | undefined {
    return this.#values.get(name);
  }

  async set(name: string, value: string): Promise<void> {
    if (typeof name !== 'string' || typeof value !== 'string')
      throw new TypeError(`clusterState.set("${name}"): expected a string, not ${typeof value}`);
    await this.#store(name, value);
  }

  entries(): StateEntries {
    return [...this.#values];
  }

  replace(entries: StateEntries): void {
    this.#values = new Map(entries);
    rememberCredentials(Object.fromEntries(entries));
    for (const [name, value] of entries) {
      // The rules for environment variables also recognize a name such as `unsealKey`.
      const variable = name.replaceAll(/(?<=[a-z\d])(?=[A-Z])|\W/g, '_').toUpperCase();
      rememberLikelySecrets({ [variable]: value });
      // A part of a random value may look like a word, and would otherwise stay visible.
      if (isOpaque(value)) rememberCredentials({ secret: value });
    }
  }
}
