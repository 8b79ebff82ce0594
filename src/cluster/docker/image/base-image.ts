/**
 * Builds the base image, which contains Node and the tools that faults need. It is built once per engine from
 * the official Node image or, if no registry is reachable, from this machine's binaries.
 */
import { createHash } from 'node:crypto';
import { UserError } from '../../../base/user-error.ts';
import { type Engine, getStderr } from '../engine.ts';
import { toEngineError } from '../engine-errors.ts';
import { INSIDE } from '../inside-paths.ts';
import { LABEL, labelFlags } from '../labels.ts';
import { BASE_STAGE, DOCKERFILE, NODE_IMAGE } from './dockerfile.ts';
import { machineRoot } from './machine-root.ts';
import type { TarEntry } from './tar-entry.ts';

/** How long to wait for a registry's first response. */
const REGISTRY_TIMEOUT_MS = 4_000;
export const PULL_TIMEOUT_MS = 600_000;
const BUILD_TIMEOUT_MS = 300_000;
const IMPORT_TIMEOUT_MS = 120_000;
/** The flags of a short-lived container that has no network and no privileges. */
export const SANDBOX_FLAGS = [
  '--rm',
  '--network',
  'none',
  '--user',
  '65534:65534',
  '--cap-drop',
  'ALL',
];
/** The version of the base image's build procedure. Increment it when the procedure changes. */
const RECIPE = 8;

/** Returns the tag of the base image for this Node version and recipe. */
export function baseTag(): string {
  const recipe = createHash('sha256').update(`${RECIPE} ${DOCKERFILE}`).digest('hex').slice(0, 8);
  return `hermes-base:${process.versions.node}-${recipe}`;
}

/** Builds the base image if the engine lacks it, and returns its tag. Throws a `UserError` on failure. */
export async function ensureBase(engine: Engine, onStep: (text: string) => void): Promise<string> {
  const tag = baseTag();
  if (await hasImage(engine, tag)) return tag;
  if ((await hasImage(engine, NODE_IMAGE)) || (await pull(engine, onStep))) {
    onStep('image: installing iptables and iproute2');
    // If the packages cannot be installed, this machine's files are the fallback.
    await build(engine, tag, 'base', DOCKERFILE, ['--target', BASE_STAGE]).catch(() => {});
    if (await hasImage(engine, tag)) return tag;
  }
  onStep("image: no registry is reachable; building from this machine's files");
  await importMachine(engine, tag);
  return tag;
}

export async function hasImage(engine: Engine, tag: string): Promise<boolean> {
  try {
    await engine.call(['image', 'inspect', '--format', '{{.Id}}', tag]);
    return true;
  } catch (error) {
    if (/no such image/i.test(getStderr(error))) return false;
    throw toEngineError('look up an image', getStderr(error), error as Error);
  }
}

/** Pulls the official image. Returns false if no registry responds in time. */
async function pull(engine: Engine, onStep: (text: string) => void): Promise<boolean> {
  onStep(`image: contacting the registry for ${NODE_IMAGE}`);
  const responded = Promise.withResolvers<boolean>();
  const abort = new AbortController();
  const timer = setTimeout(() => responded.resolve(false), REGISTRY_TIMEOUT_MS);
  const pulled = engine
    .call(['pull', NODE_IMAGE], {
      timeoutMs: PULL_TIMEOUT_MS,
      signal: abort.signal,
      onOutput: (text) => {
        if (/Pulling from/.test(text)) responded.resolve(true);
      },
    })
    .then(
      () => true,
      () => false,
    );
  void pulled.then(responded.resolve);
  try {
    if (!(await responded.promise)) return false;
    onStep(`image: pulling ${NODE_IMAGE}`);
    return await pulled;
  } finally {
    clearTimeout(timer);
    abort.abort();
  }
}

/**
 * Builds an image from a Dockerfile with no build context. `kind` becomes its `LABEL.image`. Throws `EngineError` on
 * failure.
 */
export async function build(
  engine: Engine,
  tag: string,
  kind: string,
  dockerfile: string,
  flags: readonly string[] = [],
): Promise<void> {
  const [flag, context] = engine.address.flags;
  await engine.call(
    ['build', ...flags, '--tag', tag, ...labelFlags({ [LABEL.image]: kind }), '-'],
    {
      input: dockerfile,
      timeoutMs: BUILD_TIMEOUT_MS,
      // Use the engine's built-in builder. A builder selected with `docker buildx use` neither sees the engine's images
      // nor stores its results there.
      env: { BUILDX_BUILDER: flag === '--context' ? (context ?? 'default') : 'default' },
    },
  );
}

async function importMachine(engine: Engine, tag: string): Promise<void> {
  const [enginePlatform, localPlatform] = await platforms(engine);
  if (enginePlatform !== localPlatform) {
    throw new UserError(
      `cannot pull ${NODE_IMAGE}, and this machine (${localPlatform}) cannot build an image for the engine (${enginePlatform}).`,
      `Run docker pull ${NODE_IMAGE} on a machine with registry access, and transfer it with docker save and docker load.`,
    );
  }
  await importFiles(engine, tag, await machineRoot(), [`LABEL ${LABEL.image}=base`], {
    command: [INSIDE.node, '--eval', '0'],
    isFailure: () => true,
    fix: `Run hermes with a Node from nodejs.org, or load ${NODE_IMAGE} into the engine with docker load.`,
  });
}

/** Returns the platforms of the engine and of this machine, such as `linux/amd64`. */
export async function platforms(engine: Engine): Promise<readonly [string, string]> {
  const version = ['version', '--format', '{{.Server.Os}}/{{.Server.Arch}}'];
  const enginePlatform = await engine.step('report its platform', version);
  return [enginePlatform.trim(), `${process.platform}/${GO_ARCH[process.arch] ?? process.arch}`];
}

/** A command that shows whether an image's program can start. */
interface ImageTest {
  readonly command: readonly [string, ...string[]];
  /** Returns whether the error output of a command that failed shows that the program could not start. */
  isFailure(stderr: string): boolean;
  readonly fix: string;
}

/**
 * Creates an image that contains only the given files. It gets its tag only after it has passed the test, because a tagged
 * image is never built again. Throws a `UserError` on failure.
 */
export async function importFiles(
  engine: Engine,
  tag: string,
  files: readonly TarEntry[],
  changes: readonly string[],
  test: ImageTest | undefined,
): Promise<void> {
  const flags = changes.flatMap((change) => ['--change', change]);
  const { createArchive } = await import('./archive.ts');
  const untested = `${tag}-untested`;
  await engine.step('import an image', ['import', ...flags, '-', untested], {
    input: createArchive(files),
    timeoutMs: IMPORT_TIMEOUT_MS,
  });
  try {
    if (test !== undefined) await testImage(engine, untested, test);
    await engine.step('tag an image', ['tag', untested, tag]);
  } finally {
    await engine.call(['image', 'rm', untested]).catch(() => {});
  }
}

async function testImage(engine: Engine, image: string, test: ImageTest): Promise<void> {
  const [program, ...args] = test.command;
  await engine
    .call(['run', ...SANDBOX_FLAGS, '--entrypoint', program, image, ...args])
    .catch((error: Error) => {
      if (!test.isFailure(getStderr(error))) return;
      throw new UserError(
        `${program} cannot run in an image of this machine's files: ${getStderr(error).trim() || error.message}`,
        test.fix,
      );
    });
}

const GO_ARCH: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };
