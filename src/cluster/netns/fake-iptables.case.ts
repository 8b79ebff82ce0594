/**
 * An in-memory iptables that covers what faults use. It rejects what the kernel would reject, and rejected input
 * changes nothing.
 */
import type { Site } from './site.ts';

interface Table {
  /** The rules of each chain, in order. */
  readonly chains: Map<string, string[]>;
}

export class FakeIptables implements Site {
  readonly calls: string[] = [];
  /** Returns the error with which a command should fail, if any. If `late` is set, it fails after taking effect. */
  refuse: (node: string, command: string) => { why: string; late?: boolean } | undefined = () =>
    undefined;
  readonly #tables = new Map<string, Table>();

  addresses(node: string): readonly string[] {
    return [`10.0.0.${node.slice(1)}`];
  }

  async run(node: string, argv: readonly string[], input = ''): Promise<string> {
    const command = argv[0] ?? '';
    this.calls.push(`${node} ${command}`);
    const refused = this.refuse(node, command);
    if (refused !== undefined && refused.late !== true) throw new Error(refused.why);
    const output = command.endsWith('-save') ? this.#save(node) : this.#restore(node, input);
    if (refused !== undefined) throw new Error(refused.why);
    return output;
  }

  /** Simulates the recreation of a node's network. */
  reset(node: string): void {
    this.#tables.delete(node);
  }

  /** Returns all of a node's rules, each as `CHAIN rule`. */
  rules(node: string): string[] {
    return [...this.#table(node).chains].flatMap(([chain, lines]) =>
      lines.map((line) => `${chain} ${line}`),
    );
  }

  #table(node: string): Table {
    const table = this.#tables.get(node) ?? {
      chains: new Map([
        ['INPUT', []],
        ['OUTPUT', []],
      ]),
    };
    this.#tables.set(node, table);
    return table;
  }

  #save(node: string): string {
    const { chains } = this.#table(node);
    const names = [...chains.keys()].map((name) => `:${name} - [0:0]`);
    const lines = [...chains].flatMap(([name, rules]) =>
      rules.map((rule) => `[2:120] -A ${name} ${rule}`),
    );
    return ['*filter', ...names, ...lines, 'COMMIT', ''].join('\n');
  }

  #restore(node: string, input: string): string {
    const chains = new Map(
      [...this.#table(node).chains].map(([name, rules]) => [name, [...rules]]),
    );
    for (const line of input.split('\n')) change(chains, line);
    this.#tables.set(node, { chains });
    return '';
  }
}

function change(chains: Map<string, string[]>, line: string): void {
  const created = /^:(\S+)/.exec(line)?.[1];
  if (created !== undefined) return void chains.set(created, []);
  const [, flag, name = '', rule = ''] = /^-(\w) (\S+) ?(.*)$/.exec(line) ?? [];
  if (flag === undefined) return;
  const rules = chains.get(name);
  if (rules === undefined) throw new Error(`Chain '${name}' does not exist`);
  if (flag === 'A') rules.push(rule);
  else if (flag === 'I') rules.unshift(rule);
  else if (flag === 'F') rules.length = 0;
  else if (flag === 'D') {
    if (!rules.includes(rule))
      throw new Error('Bad rule (does a matching rule exist in that chain?)');
    rules.splice(rules.indexOf(rule), 1);
  } else {
    if ([...chains.values()].some((all) => all.includes(`-j ${name}`)))
      throw new Error(`CHAIN_DEL failed (Device or resource busy): chain ${name}`);
    chains.delete(name);
  }
}

/** Returns whether the output of `iptables-save` contains no fault chains. */
export function isClean(saved: string): boolean {
  return !/^:HERMES-/m.test(saved) && !/-j HERMES-/.test(saved);
}
