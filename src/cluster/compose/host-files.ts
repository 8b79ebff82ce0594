/**
 * Copies the host paths that a project's services may write to into a volume. The services then mount the copy, so
 * nested and shared mounts keep working. The copy is made on the engine's host, where Compose resolves these paths too.
 */
import { UserError } from '../../base/user-error.ts';
import { confine } from '../docker/container-flags.ts';
import { FILE_CAPABILITIES } from '../docker/disk-flags.ts';
import { type Engine, getStderr } from '../docker/engine.ts';
import { INSIDE, insideEntry } from '../docker/inside-paths.ts';
import { labelFlags } from '../docker/labels.ts';
import { outputTail } from './compose-command.ts';
import { type IsolationOptions, listCopiedPaths } from './isolate.ts';
import { hostPath, isWithin, listBindMounts, type Project } from './project.ts';

const COPY_TIMEOUT_MS = 600_000;

/** The copy of a project's host files. Its paths are on the engine's host. */
export interface HostCopy {
  /** The mount point of the volume, under which every file has its original path. */
  readonly root: string;
  /** The sources of the bind mounts that are directories. */
  readonly directories: readonly string[];
}

export async function copyHostFiles(
  engine: Engine,
  project: Project,
  { name, labels, image }: Pick<IsolationOptions, 'name' | 'labels' | 'image'>,
  signal: AbortSignal,
): Promise<HostCopy> {
  let roots = listCopiedPaths(project);
  if (roots.length === 0) return { root: '', directories: [] };
  const paths = listBindMounts(project)
    .map(hostPath)
    .filter((path) => roots.some((root) => isWithin(path, root)));
  const volume = getVolumeName(name);
  await engine.step('create a volume', ['volume', 'create', ...labelFlags(labels), volume]);
  // A --mount value is a line of CSV.
  const field = (text: string): string => `"${text.replaceAll('"', '""')}"`;
  let output: string;
  for (;;) {
    const args = [
      'run',
      '--rm',
      '--network',
      'none',
      ...confine(FILE_CAPABILITIES, labels),
      '--mount',
      `type=volume,src=${volume},dst=/to`,
      '--entrypoint',
      INSIDE.node,
      ...roots.flatMap((root) => [
        '--mount',
        `type=bind,readonly,${field(`src=${root}`)},${field(`dst=/from${root}`)}`,
      ]),
      image,
      insideEntry('copy-files'),
      ...new Set(paths),
    ];
    try {
      output = await engine.call(args, { timeoutMs: COPY_TIMEOUT_MS, signal });
      break;
    } catch (error) {
      // Only the engine can tell whether a path exists on its host.
      const [, missing] =
        /bind source path does not exist: (.*?)\.?$/m.exec(getStderr(error)) ?? [];
      const remaining = roots.filter((root) => missing?.endsWith(root) !== true);
      if (remaining.length === roots.length)
        throw new UserError(
          `cannot copy the host files that the services mount: ${outputTail(getStderr(error), 1)}`,
          'Mount the path read-only (":ro") or replace it with a volume, in a second --compose file.',
        );
      roots = remaining;
    }
  }
  const { root } = await findHostCopy(engine, project, name);
  return { root, directories: (JSON.parse(output) as string[]).map((path) => `${root}${path}`) };
}

/** Returns the copy that `copyHostFiles` has made earlier, without its directories, which only disk faults need. */
export async function findHostCopy(
  engine: Engine,
  project: Project,
  name: string,
): Promise<HostCopy> {
  if (listCopiedPaths(project).length === 0) return { root: '', directories: [] };
  const inspect = ['volume', 'inspect', '--format', '{{.Mountpoint}}', getVolumeName(name)];
  const root = await engine.step('find the copy of the host files', inspect);
  return { root: root.trim(), directories: [] };
}

function getVolumeName(name: string): string {
  return `${name}-hermes-files`;
}
