/** Describes the services of a Compose project for the inference of their roles. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { type Evidence, gatherEvidence, type MemberDescription } from '../roles/evidence.ts';
import { hostPath, isWithin, listHostNames, type Project, type Service } from './project.ts';

const CONFIG_FILE = /\.(?:conf|cnf|cfg|json|hcl|toml|ya?ml|xml|properties|ini)$/;
const MAX_CONFIG_BYTES = 256 * 1024;
const MAX_CONFIG_FILES = 20;

export function gatherServiceEvidence({ services }: Project): Evidence[] {
  const entries = Object.entries(services);
  return entries.map(([name, service]) => {
    const { environment = {}, volumes = [], depends_on = {} } = service;
    const argv = inlineScript(service, Object.values(services));
    const settings = [
      ...Object.entries(environment).map(([key, value]) => `${key}=${value ?? ''}`),
      ...volumes
        .filter(({ type }) => type === 'bind')
        .flatMap((mount) => readConfigs(hostPath(mount))),
    ].join('\n');
    const words = new Set([
      ...`${argv.join(' ')}\n${settings}`.split(/[^\w-]+/),
      ...Object.keys(depends_on),
    ]);
    const references = entries
      .filter(
        ([other, its]) =>
          other !== name && listHostNames(other, its).some((host) => words.has(host)),
      )
      .map(([other]) => other);
    return gatherEvidence({ name, ...identifyImage(service), command: argv, settings, references });
  });
}

function listArguments({ entrypoint, command }: Service): string[] {
  return [...(entrypoint ?? []), ...(command ?? [])];
}

/** Replaces a mounted script with its text if only this service runs it. A shared one may hold the code of several roles. */
function inlineScript(service: Service, all: readonly Service[]): string[] {
  const findScript = (each: Service): string | undefined => {
    const path =
      listArguments(each)
        .join(' ')
        .match(/\/\S+\.sh\b/)?.[0] ?? '';
    const mount = each.volumes?.find(
      ({ type, target }) => type === 'bind' && isWithin(path, target),
    );
    return mount && join(hostPath(mount), path.slice(mount.target.length));
  };
  const script = findScript(service);
  const isOwn =
    script !== undefined && all.filter((each) => findScript(each) === script).length === 1;
  const [text] = isOwn ? readConfigs(script, /\.sh$/) : [];
  return text === undefined ? listArguments(service) : ['sh', '-c', text];
}

/** The tag is ignored, because the members of a group may run different versions. */
function identifyImage({
  image = '',
  build,
}: Service): Pick<MemberDescription, 'image' | 'isBuilt'> {
  const repository = image.replace(/@.*|:[^/]*$/, '').replace(/^docker\.io\/(?:library\/)?/, '');
  if (build === undefined || repository !== '')
    return { image: repository, isBuilt: build !== undefined };
  const { context, dockerfile, target, args } = build;
  // Only the last component of a repository is taken for the name of the software.
  return {
    image: `${JSON.stringify([context, args])}/${JSON.stringify([basename(String(context)), dockerfile, target])}`,
    isBuilt: true,
  };
}

/** Returns the text, without comments, of a configuration file or of those in a directory. */
function readConfigs(path: string, names = CONFIG_FILE): string[] {
  try {
    const files = statSync(path).isDirectory()
      ? readdirSync(path).map((name) => join(path, name))
      : [path];
    return files
      .filter((file) => names.test(file))
      .slice(0, MAX_CONFIG_FILES)
      .filter((file) => statSync(file).isFile() && statSync(file).size <= MAX_CONFIG_BYTES)
      .map((file) => readFileSync(file, 'utf8').replaceAll(/^\s*(?:#|\/\/).*|<!--[^]*?-->/gm, ''));
  } catch {
    // The path may not exist yet, or exist only on the engine's host.
    return [];
  }
}
