/**
 * The base of the image: Node, and the network programs that faults need. Made once per engine, from the official
 * Node image or, if no registry answers, from the programs of this machine.
 */
import { createHash } from 'node:crypto';
import { UserError } from '../../../../base/user-error.ts';
import { type Engine, stderrOf } from '../engine.ts';
import { engineTrouble } from '../engine-trouble.ts';
import { LABEL, labelFlags } from '../labels.ts';
import { BASE_STAGE, DOCKERFILE, OFFICIAL } from './dockerfile.ts';
import { machineRoot } from './machine-root.ts';
import { type TarEntry, tarOf } from './tar.ts';

/** How long a registry may take until it begins to answer, in ms. */
const ANSWER_WITHIN_MS = 4_000;
export const PULL_WITHIN_MS = 600_000;
const BUILD_WITHIN_MS = 300_000;
const IMPORT_WITHIN_MS = 120_000;
/** Raise it when the recipe changes. */
const RECIPE = 4;

/** Tag of the base for this Node and this recipe. */
export function baseTag(): string {
  const recipe = createHash('sha256').update(`${RECIPE} ${DOCKERFILE}`).digest('hex').slice(0, 8);
  return `hermes-base:${process.versions.node}-${recipe}`;
}

/** Makes the base if the engine has none. Returns its tag. Throws a `UserError`. */
export async function ensureBase(engine: Engine, onStep: (text: string) => void): Promise<string> {
  const tag = baseTag();
  if (await hasImage(engine, tag)) return tag;
  const answers = (await hasImage(engine, OFFICIAL)) || (await pull(engine, onStep));
  if (answers && (await buildOnOfficial(engine, tag, onStep))) return tag;
  onStep('image: no registry gives it, so made of what is on this machine');
  await importMachine(engine, tag);
  return tag;
}

export async function hasImage(engine: Engine, tag: string): Promise<boolean> {
  try {
    await engine.call(['image', 'inspect', '--format', '{{.Id}}', tag]);
    return true;
  } catch (error) {
    if (/no such image/i.test(stderrOf(error))) return false;
    throw engineTrouble('look for its image', stderrOf(error), error as Error);
  }
}

/** False: no registry answers in time. */
async function pull(engine: Engine, onStep: (text: string) => void): Promise<boolean> {
  onStep(`image: asking the registry for ${OFFICIAL}`);
  const answered = Promise.withResolvers<boolean>();
  const enough = new AbortController();
  const silence = setTimeout(() => answered.resolve(false), ANSWER_WITHIN_MS);
  const pulled = engine
    .call(['pull', OFFICIAL], {
      timeoutMs: PULL_WITHIN_MS,
      signal: enough.signal,
      onOutput: (text) => {
        if (/Pulling from/.test(text)) answered.resolve(true);
      },
    })
    .then(
      () => true,
      () => false,
    );
  void pulled.then(answered.resolve);
  try {
    if (!(await answered.promise)) return false;
    onStep(`image: pulling ${OFFICIAL}`);
    return await pulled;
  } finally {
    clearTimeout(silence);
    enough.abort();
  }
}

/** False: the packages could not be installed. */
async function buildOnOfficial(
  engine: Engine,
  tag: string,
  onStep: (text: string) => void,
): Promise<boolean> {
  onStep('image: installing iptables and iproute2 in it');
  try {
    await build(engine, tag, 'base', DOCKERFILE, ['--target', BASE_STAGE]);
    return await hasImage(engine, tag);
  } catch {
    return false;
  }
}

/** Builds an image of a Dockerfile alone. `kind`: for its label (`LABEL.image`). Throws `EngineFailed`. */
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
      timeoutMs: BUILD_WITHIN_MS,
      // The builder that is part of the engine. Another one that the user may have chosen (`docker buildx use`) neither
      // sees the engine's images nor stores its results there.
      env: { BUILDX_BUILDER: flag === '--context' ? (context ?? 'default') : 'default' },
    },
  );
}

async function importMachine(engine: Engine, tag: string): Promise<void> {
  const [there, here] = await platforms(engine);
  if (there !== here) {
    throw new UserError(
      `no registry gives ${OFFICIAL}, and this machine (${here}) cannot make an image for the engine (${there}).`,
      `On a machine with access: docker pull ${OFFICIAL}; docker save, docker load bring it here.`,
    );
  }
  await importFiles(engine, tag, await machineRoot(), [`LABEL ${LABEL.image}=base`]);
}

/** The platforms of the engine and of this machine, such as `linux/amd64`. */
export async function platforms(engine: Engine): Promise<readonly [string, string]> {
  const there = await engine.step('say what it runs on', ['version', '--format', PLATFORM]);
  return [there.trim(), `${process.platform}/${GO_ARCH[process.arch] ?? process.arch}`];
}

/** Makes an image that has these files and nothing else. */
export async function importFiles(
  engine: Engine,
  tag: string,
  files: readonly TarEntry[],
  changes: readonly string[],
): Promise<void> {
  const flags = changes.flatMap((change) => ['--change', change]);
  await engine.step('import an image', ['import', ...flags, '-', tag], {
    input: tarOf(files),
    timeoutMs: IMPORT_WITHIN_MS,
  });
}

const PLATFORM = '{{.Server.Os}}/{{.Server.Arch}}';
const GO_ARCH: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386' };
