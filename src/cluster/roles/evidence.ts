/** Reduces the description of a member to the evidence of its role, without the member's own identity. */
import type { NodeName } from '../../base/operation.ts';

/** What a deployment's files say about one member. */
export interface MemberDescription {
  readonly name: NodeName;
  /** The image's repository, or whatever identifies its build. */
  readonly image: string;
  /** Whether the deployment builds the image itself. */
  readonly isBuilt: boolean;
  /** The entry point and its arguments. It is empty if the image decides. */
  readonly command: readonly string[];
  /** The environment and the configuration files, as text. */
  readonly settings: string;
  /** The members that this one depends on or names. */
  readonly references: readonly NodeName[];
  /** Whether the member has neither a persistent volume nor a stable identity, if that is known. */
  readonly isStateless?: boolean;
}

export interface Evidence extends MemberDescription {
  /** The name of the program that keeps running, or an empty string for the image's default. */
  readonly program: string;
  /** The words that distinguish the program from the image's main server, such as `volume` in `weed volume`. */
  readonly variant: string;
  /** The roles that a flag or the name declares. */
  readonly markers: readonly string[];
  /** The values of the settings that name a cluster, a shard or a role. */
  readonly memberships: ReadonlyMap<string, string>;
}

/** Members that differ only in these words replicate the same data, and a failover swaps their roles. */
const REPLICATION =
  /^(?:master|primary|leader|source|slave|replica|secondary|standby|follower|arbiter)s?$/;
const GENERIC = /^(?:server|start|run|docker|entrypoint|sh|bash|bin|mysqld|node|seed|join)$/;

const SHELL = /^(?:\S*\/)?(?:ba|a|da)?sh$/;
/** These words precede the program, as do options and assignments. */
const WRAPPER =
  /^(?:\S*\/)?(?:exec|env|tini|dumb-init|(?:ba|a|da)?sh|then|else|do|if|until|while|!)$|^-|=/;
/** A script does not exist for the sake of these commands. */
const FILLER = /^(?:done|fi|esac|[{}]|echo|printf|sleep|wait|exit|true|set|for|tail|\[|#)/;

const MEMBERSHIP =
  /(?<![a-z])(repl(?:ica)?_?set(?:_?name)?|scope|cluster[._-]?(?:name|token)|citus_group|shard(?:[._-]?(?:id|name))?|roles?|sharding_mode|node_type)["']?[ \t]*[=:> ][ \t]*["'[]*(\w[\w.,-]*)/gi;

/** Each marker is recognized in the settings, or as a word of the member's name or program. */
const MARKERS: Readonly<Record<string, { readonly setting?: RegExp; readonly word?: RegExp }>> = {
  server: { setting: /\s--?server(?:=true)?(?!\S)|\bserver"?\s*(?:[:=]|\{\s*enabled\s*=)\s*true/ },
  sentinel: { setting: /\s--sentinel\b|^sentinel monitor/m, word: /^sentinels?$/ },
  router: { setting: /\s--configdb\b|\bconfigDB:/, word: /^(?:mongos|router)$/ },
  coordinator: { setting: /\bconfigsvr\b|<keeper_server>/, word: /^keeper$/ },
  client: { word: /^clients?$/ },
};

export function splitWords(text: string): string[] {
  return text.toLowerCase().match(/[a-z]+/g) ?? [];
}

export function gatherEvidence(member: MemberDescription): Evidence {
  const [program = '', subcommand = ''] = findProgram(member.command);
  const text = ` ${member.command.join(' ')}\n${member.settings}`;
  const words = splitWords(`${member.name} ${program}`);
  const prefixes = splitWords(member.image.replace(/^.*\//, '')).map((word) => word.slice(0, 4));
  const isTelling = (word: string): boolean =>
    !REPLICATION.test(word) &&
    !GENERIC.test(word) &&
    !prefixes.some((each) => word.startsWith(each));
  const isNumberedMember =
    /\d/.test(subcommand) &&
    [member.name, ...member.references].map(nameStem).includes(nameStem(subcommand));
  // The argument of a script is usually the member's own name.
  const isSubcommand =
    /^[a-z-]+\d?$/.test(subcommand) && !program.endsWith('.sh') && !isNumberedMember;
  return {
    ...member,
    program,
    variant: splitWords(`${program} ${isSubcommand ? subcommand : ''}`)
      .filter(isTelling)
      .join(' '),
    markers: Object.keys(MARKERS).filter((marker) => {
      const { setting, word } = MARKERS[marker] ?? {};
      return setting?.test(text) === true || words.some((each) => word?.test(each));
    }),
    memberships: new Map(
      [...text.matchAll(MEMBERSHIP)].map(([, key = '', value = '']) => [
        key.toLowerCase().replaceAll(/[._-]|ica|name/g, ''),
        REPLICATION.test(value.toLowerCase()) ? 'replica' : value,
      ]),
    ),
  };
}

/** Returns the base name of the program that a command ends up running, and its first argument. */
function findProgram(command: readonly string[]): string[] {
  const scriptAt = command.findIndex(
    (word, i) => /^-\w*c$/.test(word) && command.slice(0, i).some((each) => SHELL.test(each)),
  );
  // After an option without `=`, a word may be its value.
  if (scriptAt === -1 && /^-[^=]*$/.test(command.find((word) => !/^-.*=/.test(word)) ?? '-'))
    return [];
  const script = scriptAt === -1 ? command.join(' ') : (command[scriptAt + 1] ?? '');
  const bare = script
    .replaceAll(/\\\n|^\s*#.*|<<-?\s*['"]?(\w+)[^]*?^\s*\1$|\d?>&\d/gm, ' ')
    .replaceAll(/"[^"]*"|'[^']*'/g, "''")
    // Several commands that run in the background together configure the server, which stays in the foreground.
    .replaceAll(/\([^()]*[;\n][^()]*\)\s*&(?!&)/g, '\n');
  // A script that starts its server in the background goes on to configure it with a client.
  const [server = bare] =
    /\bexec [^;&|\n]+/.exec(bare) ?? /[^;&|\n]+(?=&(?!&)|--fork)/.exec(bare) ?? [];
  const programs = server
    .split(/[;&|\n]+|\s--\s/)
    .map((statement) => statement.trim().split(/\s+/))
    .map((words) => words.slice(words.findIndex((word) => !WRAPPER.test(word))))
    // An image's entry point script runs its arguments.
    .map((words) =>
      /entrypoint/.test(words[0] ?? '') && /^\w/.test(words[1] ?? '') ? words.slice(1) : words,
    )
    .filter(([word = '']) => /^[\w./]/.test(word));
  const [program = '', argument = ''] =
    programs.findLast(([word = '']) => !FILLER.test(word)) ?? programs.at(-1) ?? [];
  return [program.replace(/^.*\//, ''), argument.startsWith('-') ? '' : argument];
}

/** A script often only prepares the image's server, so its name does not set a member apart from its numbered siblings. */
export function runSameProgram(a: Evidence, b: Evidence): boolean {
  const wraps = (script: Evidence, server: Evidence): boolean =>
    script.program.endsWith('.sh') && server.variant === '';
  const areSiblings = nameStem(a.name) === nameStem(b.name);
  return a.variant === b.variant || (areSiblings && (wraps(a, b) || wraps(b, a)));
}

/** Returns whether two members are declared to have different roles or to belong to different clusters. */
export function areDeclaredApart(a: Evidence, b: Evidence): boolean {
  return (
    a.markers.join() !== b.markers.join() ||
    [...a.memberships].some(([key, value]) => (b.memberships.get(key) ?? value) !== value)
  );
}

/** Returns the name without the part that tells replicas apart, as `shard1` for `shard1b`. */
export function nameStem(name: NodeName): string {
  const stem = name.replace(/(?<=.)[-_.]?\d+$|(?<=\d)[a-z]$|[-_.][a-z]$/, '');
  return stem
    .split(/[-_.]/)
    .filter((word) => !REPLICATION.test(word))
    .join('-');
}
