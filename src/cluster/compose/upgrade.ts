/** Prepares the rolling upgrade of a Compose project, in which Compose recreates each container from the new image. */
import { UserError } from '../../base/user-error.ts';
import type { Upgrade } from '../runtime.ts';
import type { ContainerMount } from './data-directories.ts';
import type { Layout } from '../roles/layout.ts';
import type { Mount, Project, Service } from './project.ts';

/**
 * Selects the services whose image differs from the new one only in its tag. If there are none, all services that
 * faults are aimed at must share one image.
 */
export function selectUpgraded(
  { services }: Project,
  { aimed }: Pick<Layout, 'aimed'>,
  to: string,
): Pick<Upgrade, 'nodes' | 'from'> {
  const repository = (image = ''): string =>
    image
      .replace(/@.*/, '')
      .replace(/:[^:/]+$/, '')
      .replace(/^docker\.io\/(?:library\/)?/, '');
  const related = aimed.filter((node) => repository(services[node]?.image) === repository(to));
  const images = new Set(
    aimed.map((node) => services[node]?.image ?? JSON.stringify(services[node]?.build)),
  );
  if (related.length === 0 && images.size > 1)
    throw new UserError(
      `--upgrade-to ${to}: no service runs an image of that name, so hermes cannot tell which ones to upgrade.`,
      `Select them with --aim. The services are: ${aimed.join(', ')}.`,
    );
  const nodes = related.length > 0 ? related : aimed;
  const from = new Set(nodes.map((node) => services[node]?.image ?? 'the built image'));
  return { nodes, from: [...from].join(' and ') };
}

export function withImage(copy: Project, service: string, image: string): Project {
  const replaced = { ...copy.services[service], image, build: undefined, pull_policy: 'never' };
  return { ...copy, services: { ...copy.services, [service]: replaced as unknown as Service } };
}

/**
 * Replaces the anonymous volumes among the services' mounts with labelled ones. Compose would hand an anonymous volume to
 * the new container by name, after which nothing would remove it.
 */
export function nameAnonymousVolumes(
  copy: Project,
  mounts: ReadonlyMap<string, readonly ContainerMount[]>,
  labels: object,
): Project | undefined {
  const services = { ...copy.services };
  const volumes: Record<string, object | null> = { ...copy.volumes };
  let changed = false;
  for (const [name, list] of mounts)
    for (const { Name = '', Destination: target = '', RW } of list) {
      if (!/^[0-9a-f]{64}$/.test(Name)) continue;
      const source = `hermes-${Name.slice(0, 12)}`;
      const others = services[name]?.volumes?.filter((each) => each.target !== target) ?? [];
      const mount: Mount = { type: 'volume', source, target, read_only: !RW };
      services[name] = { ...services[name], volumes: [...others, mount] };
      volumes[source] = { labels };
      changed = true;
    }
  return changed ? { ...copy, services, volumes } : undefined;
}
