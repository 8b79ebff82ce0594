/**
 * Builds the base image, which contains Node and the tools that faults need. It is built once per engine from
 * the official Node image or, if that fails, from this machine's binaries.
 */
import { createHash } from 'node:crypto';
import { stripVTControlCharacters } from 'node:util';
import { redact } from '../../../base/secrets.ts';
import { UserError } from '../../../base/user-error.ts';
import { rememberProxySecrets } from '../client-config.ts';
import { type Engine, fetchPlatform, getStderr } from '../engine.ts';
import { toEngineError } from '../engine-errors.ts';
import { INSIDE } from '../inside-paths.ts';
import { LABEL, labelFlags } from '../labels.ts';
import { BASE_STAGE, DOCKERFILE, NODE_IMAGE } from './dockerfile.ts';
import { DOWNLOAD_TIMEOUT_MS, pullImage, reportProgress } from './download.ts';
import { machineRoot } from './machine-root.ts';
import type { TarEntry } from './tar-entry.ts';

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
const RECIPE = 9;
/** Matches the first error of `apt-get`, which names the cause. */
const APT_ERROR = /\b(?:W: (?=Failed to fetch)|E: ).*/;
const NETWORK_FIX =
  "Check that the engine reaches Docker Hub, and that its containers reach Debian's mirrors. Behind a proxy, see https://docs.docker.com/engine/cli/proxy/.";

/** Returns the tag of the base image for this Node version and recipe. */
export function baseTag(): string {
  const recipe = createHash('sha256').update(`${RECIPE} ${DOCKERFILE}`).digest('hex').slice(0, 8);
  return `hermes-base:${process.versions.node}-${recipe}`;
}

/** Returns the tag of the base image that is built from this machine's files, and therefore has no `apt-get`. */
export function localBaseTag(): string {
  return `${baseTag()}-local`;
}

/** Returns the tag of either base image, and builds one if the engine has neither. Throws a `UserError` on failure. */
export async function ensureBase(engine: Engine, onStep: (text: string) => void): Promise<string> {
  for (const tag of [baseTag(), localBaseTag()]) if (await hasImage(engine, tag)) return tag;
  try {
    return await ensureDebianBase(engine, onStep);
  } catch (error) {
    const [enginePlatform, localPlatform] = await platforms(engine);
    if (enginePlatform !== localPlatform) throw error;
    onStep(`image: ${(error as Error).message}`);
  }
  onStep("image: building from this machine's files instead");
  await importFiles(engine, localBaseTag(), await machineRoot(), [`LABEL ${LABEL.image}=base`], {
    command: [INSIDE.node, '--eval', '0'],
    isFailure: () => true,
    fix: `Run hermes with a Node from nodejs.org, or load ${NODE_IMAGE} into the engine with docker load.`,
  });
  return localBaseTag();
}

/** Builds the base image from the official one, if necessary, and returns its tag. Throws a `UserError` on failure. */
export async function ensureDebianBase(
  engine: Engine,
  onStep: (text: string) => void,
): Promise<string> {
  const tag = baseTag();
  if (await hasImage(engine, tag)) return tag;
  if (!(await hasImage(engine, NODE_IMAGE)))
    await pullImage(engine, NODE_IMAGE, onStep).catch((error: Error) => {
      throw new UserError(redact(error.message), NETWORK_FIX);
    });
  await reportProgress('image: installing iptables and iproute2', onStep, () =>
    build(engine, tag, 'base', DOCKERFILE, ['--target', BASE_STAGE]),
  );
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

/**
 * Builds an image from a Dockerfile that installs packages and has no build context. `kind` becomes its `LABEL.image`.
 * Throws a `UserError` on failure.
 */
export async function build(
  engine: Engine,
  tag: string,
  kind: string,
  dockerfile: string,
  flags: readonly string[] = [],
): Promise<void> {
  const [flag, context] = engine.address.flags;
  // The engine may have the official image for another platform, and the classic builder keeps a failed step's container.
  const common = ['--platform', await fetchPlatform(engine), '--force-rm', '--tag', tag];
  let stdout = '';
  try {
    await engine.call(['build', ...flags, ...common, ...labelFlags({ [LABEL.image]: kind }), '-'], {
      input: dockerfile,
      timeoutMs: DOWNLOAD_TIMEOUT_MS,
      // Use the engine's built-in builder. A builder selected with `docker buildx use` neither sees the engine's images
      // nor stores its results there.
      env: { BUILDX_BUILDER: flag === '--context' ? (context ?? 'default') : 'default' },
      onOutput: (text) => void (stdout += text),
    });
  } catch (error) {
    rememberProxySecrets();
    // The classic builder prints the output of a step on stdout, with colors, and BuildKit on stderr.
    const [aptError] = APT_ERROR.exec(stripVTControlCharacters(stdout + getStderr(error))) ?? [];
    const reason = aptError === undefined ? (error as Error).message : `apt-get: ${aptError}`;
    throw new UserError(redact(reason), NETWORK_FIX);
  }
}

/** Returns the platforms of the engine and of this machine, such as `linux/amd64`. */
export async function platforms(engine: Engine): Promise<readonly [string, string]> {
  const local = `${process.platform}/${GO_ARCH[process.arch] ?? process.arch}`;
  return [await fetchPlatform(engine), local];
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
  try {
    await engine.step('import an image', ['import', ...flags, '-', untested], {
      input: createArchive(files),
      // An installation with a Java runtime is as large as a pulled image, and takes minutes on a busy machine.
      timeoutMs: DOWNLOAD_TIMEOUT_MS,
    });
    if (test !== undefined) await testImage(engine, untested, test);
    await engine.step('tag an image', ['tag', untested, tag]);
  } finally {
    await engine.cleanUp(['image', 'rm', untested]);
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
