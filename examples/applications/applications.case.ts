/** Copies the examples for the tests and the benchmark, and replaces their images so that no registry is needed. */
import { execFileSync } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parse, stringify } from 'yaml';
import { resolveEngine } from '../../src/cluster/docker/engine.ts';
import { ensureBase } from '../../src/cluster/docker/image/base-image.ts';
import { systemImage } from '../../src/cluster/docker/image/system-image.ts';
import type { NeededProgram } from '../../src/cluster/target/program.ts';

interface Service {
  readonly image?: string;
  readonly build?: unknown;
  readonly command?: string | readonly string[];
  readonly user?: string;
}

const EXAMPLES = fileURLToPath(new URL('..', import.meta.url));
const START_POSTGRES = `
  [ -d /tmp/data ] || { initdb --no-sync -U postgres /tmp/data && echo 'host all all all trust' >>/tmp/data/pg_hba.conf; }
  exec postgres -D /tmp/data -h '*' -k /tmp`;

/** Each substitute has the programs of this machine, and by default behaves as the official image does. */
const SUBSTITUTES: Readonly<Record<string, () => Promise<Service>>> = {
  'node:26-slim': async () => ({
    image: await ensureBase(await resolveEngine(undefined), () => {}),
  }),
  'redis:7': async () => ({
    image: await buildImage('redis', { program: 'redis-server', package: 'redis-server' }),
    command: 'redis-server --protected-mode no --dir /data',
  }),
  'postgres:17': async () => ({
    image: await buildImage('postgres', {
      program: 'postgres',
      package: 'postgresql',
      folders: ['/usr/lib/postgresql/*/bin'],
    }),
    command: ['sh', '-c', START_POSTGRES],
    user: 'nobody',
  }),
};

/** Copies a directory of examples to the same place under `root`, installs its packages, and returns the copy. */
export function installApplications(root: string, name = 'applications'): string {
  const copy = join(root, 'examples', name);
  const filter = (path: string): boolean =>
    !/^(?:node_modules|histories)$|\.(?:case|test)\.ts$/.test(basename(path));
  cpSync(join(EXAMPLES, name), copy, { recursive: true, filter });
  const flags = ['--prefer-offline', '--ignore-scripts', '--no-audit', '--no-fund'];
  execFileSync('npm', ['ci', ...flags], { cwd: copy, stdio: 'pipe' });
  return copy;
}

/** Rewrites the Compose file in a directory of the copy, and builds the images that it then names. */
export async function useLocalImages(directory: string): Promise<void> {
  const file = join(directory, 'compose.yaml');
  const { services } = parse(readFileSync(file, 'utf8'), { merge: true }) as {
    services: Record<string, Service>;
  };
  for (const [name, service] of Object.entries(services))
    services[name] = await substitute(service);
  writeFileSync(file, stringify({ services }));
}

async function substitute({ image = '', build, ...rest }: Service): Promise<Service> {
  // Only the etcd example builds its image.
  if (build !== undefined)
    return {
      ...rest,
      image: await buildImage('etcd', { program: 'etcd', package: 'etcd-server' }),
    };
  const create = SUBSTITUTES[image];
  if (create === undefined) throw new Error(`the image "${image}" has no local substitute`);
  return { ...(await create()), ...rest };
}

async function buildImage(name: string, need: NeededProgram): Promise<string> {
  return systemImage(await resolveEngine(undefined), { name, needs: [need] }, undefined, () => {});
}
