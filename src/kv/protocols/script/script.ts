/**
 * Data-driven scripts in the style of etcd/raft: commands, a line of dashes, and a transcript of exactly what the
 * replicas did. Nothing happens unless the script says so: messages stay in the network until they are delivered or
 * dropped, and timers wait until they are fired.
 *
 *     nodes 3 [option=value …] [bug=name …]   start a new cluster; `mode=name` selects a mode
 *     nodes 3 membership …                    the same with the real membership service, for a protocol
 *                                             that has a separate data path
 *     n1 set k a [within 50ms]                send a request; requests are numbered from 1
 *     n1 gone 2                               disconnect the client of request 2
 *     n1 leave                                send an admin command of the protocol
 *     deliver INV n1 n2                       deliver the oldest matching message (`repeat` also keeps it)
 *     deliver all [INV [n1 [n2]]]             deliver all matching messages in order; `*` matches anything
 *     drop INV n1 n2                          drop the oldest matching message (or `drop all …`)
 *     settle                                  deliver messages until none are in flight
 *     timer n1 replay k                       fire an armed timer and advance the clock to it
 *     advance 10ms                            advance the clock without firing timers
 *     run 500ms                               advance the clock, firing timers and delivering their messages
 *     cut n1>n2 [n2>n1 …]                     drop all further messages on these links, until `heal`
 *     disk n1 slow|fast                       stall the disk, or let it sync again
 *     crash n1                                crash the node; messages to it are lost until `restart`
 *     restart n1 [keeping]                    start a new incarnation with empty memory; with `keeping`,
 *                                             the process survives
 *     state [k]                               print the state of every node
 *
 * Protocols add their own commands (`Protocol.script.commands`): `beat` and `form` with the membership service, and
 * `view` and `lease` where the script controls membership.
 *
 * A line that starts with a dot is executed silently, which is useful for setup. Responses, messages, timers and state
 * changes are printed in the order in which they occur. A line that starts with `!!` reports an invariant violation.
 */
import { nodeId, nodeName } from '../../../base/node-name.ts';
import type { Protocol } from '../protocol.ts';
import { parseMicros, parseCommand } from './operation-syntax.ts';
import {
  type InFlightMessage,
  type Node,
  type ScriptWatcher,
  ScriptWorld,
} from './script-world.ts';

type Commands = Readonly<Record<string, (args: readonly string[]) => void>>;

/** Runs the commands of a whole script. */
export class Script {
  readonly #protocol: Protocol;
  readonly #world: ScriptWorld;
  #requests = 0;

  /**
   * Creates a script runner. If `reload` is set, every node's state is saved and reloaded after each step, which tests
   * its serialization.
   */
  constructor(protocol: Protocol, reload = false, watcher?: ScriptWatcher) {
    this.#protocol = protocol;
    const emptyConfig = { nodes: 0, bugs: new Set<string>(), options: {}, autoReincarnate: true };
    this.#world = new ScriptWorld({ protocol, ...emptyConfig }, reload, watcher);
  }

  /** Runs one command and returns its transcript lines. */
  run(line: string): readonly string[] {
    const world = this.#world;
    world.lines = [];
    const isSilent = line.startsWith('. ');
    const [word = '', ...args] = line
      .slice(isSilent ? 2 : 0)
      .trim()
      .split(/\s+/);
    const command = this.#commands[word];
    const customCommand = world.protocol.script.commands?.[word];
    if (nodeId(word) !== undefined) this.#request(world.node(word), args);
    else if (command !== undefined) command(args);
    else if (customCommand !== undefined) customCommand(world, args);
    else throw new TypeError(`Unknown script command: ${line}`);
    world.printChanges();
    if (isSilent) world.lines = [];
    world.printViolations();
    return world.lines;
  }

  /** Returns a node's state, for tests that check more than the transcript shows. */
  state(name: string): unknown {
    return this.#world.node(name).state;
  }

  /** The messages in flight. */
  get flights(): readonly InFlightMessage[] {
    return this.#world.flights;
  }

  readonly #commands: Commands = {
    nodes: (args) => this.#start(args),
    deliver: (args) => this.#deliver(args, false),
    repeat: (args) => this.#deliver(args, true),
    drop: (args) => {
      for (const flight of this.#pick(args)) this.#world.drop(flight);
    },
    settle: () => this.#world.settle(),
    timer: ([name, ...timer]) => this.#world.fire(this.#world.node(name), timer.join(' ')),
    advance: ([time]) => {
      this.#world.nowUs += parseMicros(time);
    },
    run: ([time]) => this.#world.run(this.#world.nowUs + parseMicros(time)),
    cut: (links) => {
      for (const link of links) this.#world.cut.add(link);
    },
    heal: () => this.#world.cut.clear(),
    disk: ([name, speed]) => {
      const node = this.#world.node(name);
      node.slow = speed === 'slow';
      this.#world.write(node);
    },
    crash: ([name]) => this.#world.crash(this.#world.node(name)),
    restart: ([name, keeping]) =>
      this.#world.restart(this.#world.node(name), keeping === 'keeping'),
    state: ([key]) => this.#world.show(key),
  };

  #start(args: readonly string[]): void {
    const [count, ...rest] = args.filter((arg) => arg !== 'membership');
    const { dataPath } = this.#protocol;
    const withMembership = dataPath === undefined || args.includes('membership');
    const pairs = rest.map((arg) => arg.split('=') as [string, string]);
    const valuesOf = (wanted: string): string[] =>
      pairs.filter(([name]) => name === wanted).map(([, value]) => value);
    const options = pairs.filter(([name]) => name !== 'bug' && name !== 'mode');
    const [mode] = valuesOf('mode');
    this.#requests = 0;
    this.#world.start({
      protocol: withMembership ? this.#protocol : dataPath,
      nodes: Number(count),
      bugs: new Set(valuesOf('bug')),
      options: Object.fromEntries(
        options.map(([name, value]) => [name, JSON.parse(value) as boolean | number]),
      ),
      autoReincarnate: withMembership,
      ...(mode !== undefined && { mode }),
    });
  }

  #request(node: Node, args: readonly string[]): void {
    const [word, ...rest] = args;
    const world = this.#world;
    const command: unknown = world.protocol.admin?.([word?.toUpperCase() ?? '', ...rest]);
    if (command !== undefined) {
      world.step(node, { kind: 'admin', id: ++this.#requests, command });
      return;
    }
    if (word === 'gone') {
      world.step(node, { kind: 'gone', id: Number(rest[0]) });
      return;
    }
    const withinIndex = rest.indexOf('within');
    const deadlineUs =
      withinIndex < 0 ? Infinity : world.nowUs + parseMicros(rest[withinIndex + 1]);
    const parsed = parseCommand(word, withinIndex < 0 ? rest : rest.slice(0, withinIndex));
    world.step(node, { kind: 'request', id: ++this.#requests, command: parsed, deadlineUs });
  }

  #pick(args: readonly string[]): InFlightMessage[] {
    const selectsAll = args[0] === 'all';
    const [kind = '*', from = '*', to = '*', key = '*'] = selectsAll ? args.slice(1) : args;
    const matches = (pattern: string, actual: string) => pattern === '*' || pattern === actual;
    const matchingMessages = this.#world.flights.filter(
      (f) =>
        matches(kind, this.#world.protocol.show(f.message).split(' ')[0] as string) &&
        matches(from, nodeName(f.from.id)) &&
        matches(to, nodeName(f.to)) &&
        matches(key, (f.message as { readonly key?: string }).key ?? ''),
    );
    if (matchingMessages.length === 0)
      throw new TypeError(`No in-flight message matches: ${args.join(' ')}`);
    return selectsAll ? matchingMessages : matchingMessages.slice(0, 1);
  }

  #deliver(args: readonly string[], keep: boolean): void {
    for (const flight of this.#pick(args))
      this.#world.deliver(keep ? flight : this.#world.take(flight));
  }
}
