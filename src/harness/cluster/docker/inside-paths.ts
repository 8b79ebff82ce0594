/** Paths in the image, and how commands of this machine are translated to them. */
import { relative, sep } from 'node:path';
import { UserError } from '../../../base/user-error.ts';

export const INSIDE = {
  node: '/usr/local/bin/node',
  /** This program's sources, or what was built of them. */
  source: '/opt/hermes/src',
  data: '/data',
  /** What is written here comes out of the container, to the docker client that is attached. */
  output: '/dev/stdout',
} as const;

/**
 * The path in the image of one of hermes's own files, which are JavaScript there; undefined: it is another file.
 * `source`: the folder of this machine that is `INSIDE.source` in the image.
 */
export function insidePath(path: string, source: string): string | undefined {
  const inner = relative(source, path);
  if (inner.startsWith('..') || inner === path) return undefined;
  return `${INSIDE.source}/${inner.split(sep).join('/').replace(/\.ts$/, '.js')}`;
}

/**
 * Translates a command of this machine for the image: to the image's Node, to its copies of hermes's files, and from
 * `appendsTo` to the container's output. Throws a `UserError` on any other program, which our image does not have.
 */
export function insideCommand(
  argv: readonly string[],
  source: string,
  appendsTo?: string,
): string[] {
  const [command = '', ...args] = argv;
  if (command !== process.execPath) {
    throw new UserError(
      `the image of hermes has no program ${command}.`,
      'In containers run our own replicas; for another system use --runtime process or netns.',
    );
  }
  const inside = (arg: string): string =>
    arg === appendsTo ? INSIDE.output : (insidePath(arg, source) ?? arg);
  return [INSIDE.node, ...args.map(inside)];
}
