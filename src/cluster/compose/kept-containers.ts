/** The containers of a copy that outlive its supervisor, because a service may keep its data outside its volumes. */
import { rememberSecrets } from '../../base/secrets.ts';
import { shellQuote } from '../../base/shell-quote.ts';
import { UserError } from '../../base/user-error.ts';
import type { Engine } from '../docker/engine.ts';
import { LABEL } from '../docker/labels.ts';
import { stopAll } from '../docker/resources.ts';
import { getStoppedDirectory } from '../state/cluster-record.ts';
import { GATEWAY, sandboxName } from './isolate.ts';
import type { Project } from './project.ts';

/**
 * Stops the containers of an earlier start, and returns the engine's time in seconds. Throws a `UserError` unless there
 * is exactly one for each service.
 */
export async function reclaimContainers(
  engine: Engine,
  project: Project,
  copyName: string,
  labels: Readonly<Record<string, string>>,
): Promise<number> {
  const label = `${LABEL.id}=${labels[LABEL.id]}`;
  const filters = [`--filter=label=${label}`, `--filter=label=com.docker.compose.service`];
  const list = ['ps', '--all', '--format', '{{.Names}}', ...filters];
  const names = (await engine.step('list containers', list)).split('\n').filter(Boolean);
  const found = new Set(names.map((name) => name.slice(`${copyName}-`.length)));
  const services = Object.keys(project.services);
  const sandboxes = services.map((service) => sandboxName(project, service));
  const [different] = new Set([...services, ...sandboxes, GATEWAY]).symmetricDifference(found);
  if (different !== undefined)
    throw new UserError(
      found.has(different)
        ? `the stopped cluster has the service ${different}, which its project no longer defines.`
        : `the stopped cluster has no container for ${different} on the Docker engine at ${engine.address.url}.`,
      [
        'Use the same services and engine as at its first start. Its data is unchanged.',
        `To list its volumes: docker volume ls --filter label=${label}`,
        `To abandon it: rm -r ${shellQuote(getStoppedDirectory(labels[LABEL.dir] as string))}`,
      ].join('\n'),
    );
  // The containers keep the variables of their first start, which the project may no longer show.
  const inspect = ['inspect', '--format', '{{range .Config.Env}}{{println .}}{{end}}', ...names];
  const variables = await engine.step('inspect containers', inspect);
  for (const [, name = '', value] of variables.matchAll(/^(\w+)=(.*)$/gm))
    rememberSecrets({ [name.toUpperCase()]: value });
  await stopAll(engine, label);
  const time = await engine.step('read its time', ['info', '--format', '{{.SystemTime}}']);
  return Date.parse(time.trim()) / 1000;
}
