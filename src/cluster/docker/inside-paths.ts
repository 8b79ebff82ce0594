/** Defines the paths in the image and translates local commands to use them. */
import { relative, sep } from 'node:path';
import { UserError } from '../../base/user-error.ts';

export const INSIDE = {
  node: '/usr/local/bin/node',
  /** The directory with the compiled hermes code. */
  source: '/opt/hermes/src',
  data: '/data',
  /** A container's stdout, which reaches the attached `docker` client. */
  output: '/dev/stdout',
} as const;

/** Returns the path in the image of an entry point in `inside/`. */
export function insideEntry(name: string): string {
  return `${INSIDE.source}/cluster/docker/inside/${name}.js`;
}

/** The arguments of Node that run `inside/launch.ts`. */
export const LAUNCHER = ['--disable-warning=ExperimentalWarning', insideEntry('launch')];

/**
 * Maps a hermes source file to its JavaScript copy in the image. Returns undefined if the path is outside `source`, the
 * local directory that corresponds to `INSIDE.source`.
 */
export function insidePath(path: string, source: string): string | undefined {
  const inner = relative(source, path);
  if (inner.startsWith('..') || inner === path) return undefined;
  return `${INSIDE.source}/${inner.split(sep).join('/').replace(/\.ts$/, '.js')}`;
}

/**
 * Translates a local Node command for the image. It maps the Node binary and the hermes files, and replaces `appendsTo`
 * with the container's stdout. Throws a `UserError` for any other program.
 */
export function insideCommand(
  argv: readonly string[],
  source: string,
  appendsTo?: string,
): string[] {
  const [command = '', ...args] = argv;
  if (command !== process.execPath) {
    throw new UserError(
      `the hermes image does not contain ${command}.`,
      'This image runs only the built-in store. For other systems, use --runtime process or netns.',
    );
  }
  const toImagePath = (arg: string): string =>
    arg === appendsTo ? INSIDE.output : (insidePath(arg, source) ?? arg);
  return [INSIDE.node, ...args.map(toImagePath)];
}
