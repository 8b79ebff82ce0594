/**
 * Provides the image of an external system: either the one that the user names, or one built from Debian packages. The
 * packages are copied from this machine if they are installed, and otherwise installed into the base image with
 * `apt-get`. A program that Debian does not package is copied from this machine with its shared libraries.
 */
import { createHash } from 'node:crypto';
import { existsSync, statSync } from 'node:fs';
import { dirname } from 'node:path';
import { UserError } from '../../../base/user-error.ts';
import type { NeededProgram } from '../../target/program.ts';
import { SHELL_TOOLS } from '../../target/shell-program.ts';
import type { Target } from '../../target.ts';
import type { Build } from '../../runtime.ts';
import { findProgram, installCommand, parseVersion } from '../../target/find-program.ts';
import { logToStderr } from '../../create-runtime.ts';
import type { DryRun } from '../../dry-run.ts';
import { clientEnv, type Engine, getStderr } from '../engine.ts';
import { LABEL } from '../labels.ts';
import {
  build,
  ensureDebianBase,
  hasImage,
  importFiles,
  platforms,
  SANDBOX_FLAGS,
} from './base-image.ts';
import { buildOnce } from './build-once.ts';
import { pullImage, reportProgress } from './download.ts';
import { listPackageFiles, installedPackages } from './installed-packages.ts';
import { runInterruptibly } from './interruptible.ts';
import { usrMergeLinks, skeleton, withLibraries } from './machine-root.ts';
import type { TarEntry } from './tar-entry.ts';

const PATH = '/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin';
type System = Pick<Target, 'name' | 'needs'>;
type OnStep = (text: string) => void;

/** Returns the requested image, pulling it if necessary, or builds one. Throws a `UserError` on failure. */
export async function systemImage(
  engine: Engine,
  system: System,
  requested: string | undefined,
  onStep: OnStep,
): Promise<string> {
  if (requested === undefined) return buildSystemImage(engine, system, onStep);
  await requireImage(engine, '--image', requested, onStep);
  return requested;
}

/** Returns the image that `systemImage` would provide, if the engine already has it. */
export async function findSystemImage(
  engine: Engine,
  system: System,
  requested: string | undefined,
): Promise<string | undefined> {
  const image = requested ?? (await planSystemImage(engine, system)).tag;
  return (await hasImage(engine, image)) ? image : undefined;
}

/** Resolves the image of `--upgrade-to`. In a dry run, an image that the engine lacks has no checksum. */
export async function inspectUpgrade(
  engine: Engine,
  image: string,
  { dryRun }: DryRun,
  main?: NeededProgram,
): Promise<Build> {
  if (dryRun && !(await hasImage(engine, image))) return { path: image, sha256: '' };
  await requireImage(engine, '--upgrade-to', image, logToStderr);
  return inspectBuild(engine, image, main);
}

/** Pulls the image that a flag names, if the engine lacks it. Throws a `UserError` on failure. */
async function requireImage(
  engine: Engine,
  flag: string,
  requested: string,
  onStep: OnStep,
): Promise<void> {
  if (await hasImage(engine, requested)) return;
  const rethrow = (error: Error): never => {
    throw new UserError(
      `${flag} ${requested}: the engine has no such image, and it could not be pulled.`,
      `${error.message}. To build it yourself: docker build --tag ${requested} .`,
    );
  };
  // The user's default platform applies to the user's images.
  await runInterruptibly(engine, (puller) =>
    pullImage(puller, requested, onStep, clientEnv()).catch(rethrow),
  );
}

/** Returns the version of a program in an image, with the image's id as the checksum. */
export async function inspectBuild(
  engine: Engine,
  image: string,
  main?: NeededProgram,
): Promise<Build> {
  const inspect = ['image', 'inspect', '--format', '{{.Id}}', image];
  const sha256 = (await engine.step('inspect an image', inspect)).trim().replace(/^sha256:/, '');
  if (main === undefined) return { path: image, sha256 };
  const { program, version = [] } = main;
  const output = await engine
    .call(['run', ...SANDBOX_FLAGS, '--entrypoint', program, image, ...version])
    .catch((error: unknown) => {
      if (!/executable file not found|no such file/i.test(getStderr(error))) return '';
      throw new UserError(
        `the image ${image} has no program ${program} in its PATH.`,
        'Select an image that contains it.',
      );
    });
  const reportedVersion = parseVersion(output);
  return {
    path: image,
    ...(reportedVersion !== undefined && { version: reportedVersion }),
    sha256,
  };
}

async function planSystemImage(
  engine: Engine,
  { name, needs = [] }: System,
): Promise<{ tag: string; installed: LocalInstallation | undefined }> {
  const [enginePlatform, localPlatform] = await platforms(engine);
  const installed =
    enginePlatform === localPlatform ? await findLocalInstallation(needs) : undefined;
  const recipe = installed?.parts ?? packageNames(needs);
  const hash = createHash('sha256')
    .update([RECIPE, ...recipe].join('\n'))
    .digest('hex');
  return { tag: `hermes-${name.toLowerCase()}:${hash.slice(0, 12)}`, installed };
}

async function buildSystemImage(engine: Engine, system: System, onStep: OnStep): Promise<string> {
  const { name, needs = [] } = system;
  const { tag, installed } = await planSystemImage(engine, system);
  await buildOnce(engine, tag, onStep, async (builder) => {
    if (installed === undefined) return install(builder, tag, needs, onStep);
    onStep(`image: copying the local installation of ${name}`);
    return copy(builder, tag, needs, installed);
  });
  return tag;
}

/** The files that an image takes from this machine. */
interface LocalInstallation {
  /** The strings that are hashed to form the image's tag. */
  readonly parts: readonly string[];
  files(): Promise<readonly TarEntry[]>;
}

/** Describes the local installation, or returns undefined if any part is missing. */
async function findLocalInstallation(
  needs: readonly NeededProgram[],
): Promise<LocalInstallation | undefined> {
  if (!needs.some(isThirdParty)) {
    const packages = await installedPackages(packageNames(needs));
    if (packages === undefined) return undefined;
    const parts = packages.map((each) => `${each.name} ${each.version}`);
    return { parts, files: () => listPackageFiles(packages) };
  }
  const programs = needs.flatMap((need) => findProgram(need) ?? []);
  if (programs.length < needs.length) return undefined;
  programs.push(...SHELL_TOOLS.map((name) => `/bin/${name}`).filter((path) => existsSync(path)));
  const parts = programs.map((path) => `${path} ${statSync(path).mtimeMs}`);
  return { parts, files: () => withLibraries(programs) };
}

function packageNames(needs: readonly NeededProgram[]): readonly string[] {
  return [...new Set(needs.map((need) => need.package))];
}

/** Returns whether the program comes from outside Debian. */
function isThirdParty({ from }: NeededProgram): boolean {
  return from !== undefined;
}

/** The version of the build procedure. Increment it when the same inputs would produce a different image. */
const RECIPE = 2;
const LABEL_INSTRUCTION = `LABEL ${LABEL.image}=system`;

async function copy(
  engine: Engine,
  tag: string,
  needs: readonly NeededProgram[],
  installed: LocalInstallation,
): Promise<void> {
  const programs = needs.map(findProgram);
  const directories = new Set(
    programs.flatMap((path) => (path === undefined ? [] : [dirname(path)])),
  );
  const files = [...skeleton(), ...usrMergeLinks(), ...(await installed.files())];
  const changes = [LABEL_INSTRUCTION, `ENV PATH=${[...directories, PATH].join(':')}`];
  // Without the arguments that print its version, a server would keep running.
  const [main] = needs;
  const test = main?.version && {
    command: [main.program, ...main.version] as const,
    isFailure: (stderr: string) => /error while loading shared libraries/.test(stderr),
    fix: 'Select an image with --image.',
  };
  await importFiles(engine, tag, files, changes, test);
}

async function install(
  engine: Engine,
  tag: string,
  needs: readonly NeededProgram[],
  onStep: OnStep,
): Promise<void> {
  const packages = packageNames(needs).join(' ');
  const fix = `Install it on this machine (${installCommand(needs)}), or select an image with --image.`;
  if (needs.some(isThirdParty))
    throw new UserError(`no image contains ${packages}, and Debian does not package it.`, fix);
  try {
    const base = await ensureDebianBase(engine, onStep);
    await reportProgress(`image: apt-get install ${packages}`, onStep, () =>
      build(engine, tag, 'system', dockerfile(base, packages, needs)),
    );
  } catch (error) {
    const reason = (error as Error).message;
    throw new UserError(`could not build an image with ${packages}: ${reason}`, fix);
  }
}

/**
 * Returns the Dockerfile that installs the packages. Directory patterns are expanded inside the image and linked from
 * `/opt/programs`.
 */
export function dockerfile(
  base: string,
  packages: string,
  needs: readonly NeededProgram[],
): string {
  const patterns = [...new Set(needs.flatMap(({ folders: directories = [] }) => directories))];
  const links = patterns.map(
    (pattern, i) =>
      `for at in ${pattern}; do [ ! -d "$at" ] || ln -sfn "$at" /opt/programs/${i}; done`,
  );
  return `FROM ${base}
RUN apt-get update \\
 && DEBIAN_FRONTEND=noninteractive apt-get install --yes --no-install-recommends ${packages} \\
 && rm -rf /var/lib/apt/lists/*
RUN mkdir -p /opt/programs; ${links.join('; ')}
ENV PATH=${[...patterns.map((_, i) => `/opt/programs/${i}`), PATH].join(':')}
`;
}
