/**
 * Builds the image of a cluster's containers: the base image plus a thin layer with the hermes code that runs there.
 * The tag is a hash of the contents, so changed code gets a new image automatically.
 */
import { randomUUID } from 'node:crypto';
import { type Engine, engineVersion } from '../engine.ts';
import { INSIDE, LAUNCHER } from '../inside-paths.ts';
import { LABEL, labelFlags } from '../labels.ts';
import { baseTag, ensureBase, localBaseTag } from './base-image.ts';
import { buildOnce } from './build-once.ts';
import { programFiles, SOURCE, type ProgramFiles } from './program-files.ts';

const REPOSITORY = 'hermes';
const LATEST = `${REPOSITORY}:latest`;
/** The number of unused images of other versions to keep, for users who switch between branches. */
const IMAGES_TO_KEEP = 3;

/** Returns the image tag for the current code. */
export function imageTag(files: ProgramFiles = programFiles()): string {
  return `${REPOSITORY}:${files.hash}-${baseTag().split('-').at(-1)}`;
}

/** Builds the image if the engine lacks it, and returns its tag. Throws a `UserError` on failure. */
export async function ensureImage(
  engine: Engine,
  onStep: (text: string) => void,
  source: string = SOURCE,
): Promise<string> {
  const files = programFiles(source);
  const tag = imageTag(files);
  await buildOnce(engine, tag, onStep, async (builder) => {
    await engineVersion(builder);
    const base = await ensureBase(builder, onStep);
    onStep('image: adding hermes');
    await addProgram(builder, base, tag, files);
    await removeOld(builder, tag);
  });
  return tag;
}

/**
 * Copies the files into a container that is never started, and commits it as an image. This needs neither a builder nor
 * a shared directory.
 */
async function addProgram(
  engine: Engine,
  base: string,
  tag: string,
  { entries }: ProgramFiles,
): Promise<void> {
  const labels = labelFlags({ [LABEL.image]: 'building' });
  // An interrupted client prints no id, so the container needs a name.
  const container = `${REPOSITORY}-image-${randomUUID()}`;
  try {
    await engine.step('create an image', ['create', '--name', container, ...labels, base, 'none']);
    const { createArchive } = await import('./archive.ts');
    const copy = ['cp', '--archive', '-', `${container}:/`];
    // A new volume inherits this mode, which lets a program that runs as `nobody` write to it.
    const data = { path: INSIDE.data.slice(1), content: { directory: true }, mode: 0o777 } as const;
    const input = createArchive([...entries(), data]);
    await engine.step('copy hermes into an image', copy, { input });
    const changes = [
      `ENTRYPOINT ${JSON.stringify([INSIDE.node, ...LAUNCHER])}`,
      'CMD []',
      'ENV NODE_ENV=production',
      'WORKDIR /',
      `LABEL ${LABEL.image}=program`,
    ].flatMap((change) => ['--change', change]);
    await engine.step('commit an image', ['commit', ...changes, container, tag]);
    // `docker/compose.yaml` refers to the image by its `latest` tag.
    await engine.step('tag an image', ['tag', tag, LATEST]);
  } finally {
    await engine.cleanUp(['rm', '--force', container]);
  }
}

/** Returns the old hermes images that can be removed, newest first. */
export async function oldImages(engine: Engine, current: string): Promise<string[]> {
  const args = ['image', 'ls', '--filter', `label=${LABEL.image}`];
  const output = await engine.call([...args, '--format', '{{.Repository}}:{{.Tag}} {{.ID}}']);
  const lines = output.split('\n').filter((line) => line !== '');
  const names = lines.map((line) => line.split(' ') as [string, string]);
  const untagged = names.filter(([name]) => name.includes('<none>')).map(([, id]) => id);
  const programs = names
    .map(([name]) => name)
    .filter((name) => name.startsWith(`${REPOSITORY}:`) && ![current, LATEST].includes(name));
  const bases = names
    .map(([name]) => name)
    .filter(
      (name) =>
        name.startsWith(`${REPOSITORY}-base:`) && ![baseTag(), localBaseTag()].includes(name),
    );
  return [...untagged, ...programs.slice(IMAGES_TO_KEEP), ...bases.slice(1)];
}

/** Removes old images. The engine refuses to remove any that a container still uses. */
async function removeOld(engine: Engine, current: string): Promise<void> {
  // Errors are ignored, because the next build tries again. A base can be removed only after the images built on it.
  for (const name of await oldImages(engine, current).catch(() => []))
    await engine.call(['image', 'rm', name]).catch(() => {});
}
