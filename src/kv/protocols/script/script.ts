/**
 * Scripts with transcripts, in the manner of etcd/raft: commands, a line of dashes, and under it exactly
 * what the replicas did. Nothing happens that the script does not say: messages lie in the network until
 * they are delivered or dropped, timers wait until they are fired.
 *
 *     nodes 3 [option=value …] [bug=name …]   a new world; everything before it is forgotten. `mode=name`
 *                                             chooses a way of use
 *     nodes 3 membership …                    the same for a protocol that has its data path apart: with the
 *                                             membership that decides by itself
 *     n1 set k a [within 50ms]                a request; its number counts from 1
 *     n1 gone 2                               the client of request 2 leaves
 *     n1 leave                                an admin command of the protocol
 *     deliver INV n1 n2                       the oldest such message arrives (`repeat`: and stays)
 *     deliver all [INV [n1 [n2]]]             all that are under way now, in order; `*` = any
 *     drop INV n1 n2                          it is lost (`drop all …` likewise)
 *     settle                                  deliver until nothing is under way
 *     timer n1 replay k                       an armed timer goes off, the clock moves to it
 *     advance 10ms                            time passes, and nothing else happens
 *     run 500ms                               time passes, timers go off, and what is sent arrives at once
 *     cut n1>n2 [n2>n1 …]                     from now on these links carry nothing; `heal` ends all
 *     disk n1 slow|fast                       its appends stay unwritten until `fast`
 *     crash n1                                it is down: what it is sent is lost; `restart` ends that
 *     restart n1 [keeping]                    its memory is lost, its incarnation grows; `keeping`: its
 *                                             process lives on, and only its incarnation is new
 *     state [k]                               what every node holds
 *
 * Protocols bring more commands (`Protocol.script.words`): those of the membership are `beat` and `form`,
 * those of a script that plays the membership `view` and `lease`.
 *
 * A line that begins with a dot is carried out and leaves no transcript: the way to a situation. Answers,
 * messages, timers, and changes of state are printed in the order in which they happen; a line that begins
 * with `!!` is an invariant that broke.
 */
import { nodeId, nodeName } from '../../../base/node-name.ts';
import type { Protocol } from '../protocol.ts';
import { micros, parseCommand } from './operation-words.ts';
import { type Flight, type Node, type ScriptWatcher, ScriptWorld } from './script-world.ts';

type Commands = Readonly<Record<string, (args: readonly string[]) => void>>;

/** Runs the commands of a whole script. */
export class Script {
  readonly #protocol: Protocol;
  readonly #world: ScriptWorld;
  #requests = 0;

  /** @param reload saves and loads the state after every step */
  constructor(protocol: Protocol, reload = false, watcher?: ScriptWatcher) {
    this.#protocol = protocol;
    const nothing = { nodes: 0, bugs: new Set<string>(), options: {}, bearsAnew: true };
    this.#world = new ScriptWorld({ protocol, ...nothing }, reload, watcher);
  }

  /** Runs one command and returns the lines of its transcript. */
  run(line: string): readonly string[] {
    const world = this.#world;
    world.lines = [];
    const silent = line.startsWith('. ');
    const [word = '', ...args] = line
      .slice(silent ? 2 : 0)
      .trim()
      .split(/\s+/);
    const command = this.#commands[word];
    const own = world.protocol.script.words?.[word];
    if (nodeId(word) !== undefined) this.#request(world.node(word), args);
    else if (command !== undefined) command(args);
    else if (own !== undefined) own(world, args);
    else throw new TypeError(`no such command: ${line}`);
    world.showChanges();
    if (silent) world.lines = [];
    world.showBroken();
    return world.lines;
  }

  /** State of a node, for tests that ask more than a transcript shows. */
  state(name: string): unknown {
    return this.#world.node(name).state;
  }

  /** Messages under way. */
  get flights(): readonly Flight[] {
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
      this.#world.nowUs += micros(time);
    },
    run: ([time]) => this.#world.run(this.#world.nowUs + micros(time)),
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
    const whole = dataPath === undefined || args.includes('membership');
    const pairs = rest.map((arg) => arg.split('=') as [string, string]);
    const of = (wanted: string): string[] =>
      pairs.filter(([name]) => name === wanted).map(([, value]) => value);
    const options = pairs.filter(([name]) => name !== 'bug' && name !== 'mode');
    const [mode] = of('mode');
    this.#requests = 0;
    this.#world.start({
      protocol: whole ? this.#protocol : dataPath,
      nodes: Number(count),
      bugs: new Set(of('bug')),
      options: Object.fromEntries(
        options.map(([name, value]) => [name, JSON.parse(value) as boolean | number]),
      ),
      bearsAnew: whole,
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
    const at = rest.indexOf('within');
    const deadlineUs = at < 0 ? Infinity : world.nowUs + micros(rest[at + 1]);
    const asked = parseCommand(word, at < 0 ? rest : rest.slice(0, at));
    world.step(node, { kind: 'request', id: ++this.#requests, command: asked, deadlineUs });
  }

  #pick(args: readonly string[]): Flight[] {
    const all = args[0] === 'all';
    const [kind = '*', from = '*', to = '*', key = '*'] = all ? args.slice(1) : args;
    const fits = (pattern: string, is: string) => pattern === '*' || pattern === is;
    const found = this.#world.flights.filter(
      (f) =>
        fits(kind, this.#world.protocol.show(f.message).split(' ')[0] as string) &&
        fits(from, nodeName(f.from.id)) &&
        fits(to, nodeName(f.to)) &&
        fits(key, (f.message as { readonly key?: string }).key ?? ''),
    );
    if (found.length === 0) throw new TypeError(`nothing under way fits: ${args.join(' ')}`);
    return all ? found : found.slice(0, 1);
  }

  #deliver(args: readonly string[], keep: boolean): void {
    for (const flight of this.#pick(args))
      this.#world.arrive(keep ? flight : this.#world.take(flight));
  }
}

/** The whole script with transcripts as they are now. */
export function transcribe(protocol: Protocol, text: string, reload = false): string {
  const script = new Script(protocol, reload);
  const blocks = text.trimEnd().split(/\n{2,}/);
  const written = blocks.map((block) => {
    const [commands = ''] = block.split(/^----$/m);
    const lines = commands.trimEnd().split('\n');
    const runnable = lines.filter((line) => line.trim() !== '' && !line.startsWith('#'));
    if (runnable.length === 0) return lines.join('\n');
    const output = runnable.flatMap((line) => {
      try {
        return script.run(line);
      } catch (error) {
        throw new Error(`${(error as Error).message} in:\n${block}`, { cause: error });
      }
    });
    return [...lines, '----', ...output].join('\n');
  });
  return `${written.join('\n\n')}\n`;
}
