/** Finds the container that runs the server in a pod, and the volumes on which it can keep its data. */
import { gatherEvidence, type MemberDescription } from '../roles/evidence.ts';
import { isAuxiliary } from '../roles/infer-roles.ts';
import type { ApiObject, Container, PodTemplate } from './objects.ts';

/** The kubelet fills these volumes from the API, so they hold no data of the server. */
const PROJECTED = ['configMap', 'secret', 'projected', 'downwardAPI', 'image'];

/** Returns the container that pauses and kills affect. `ports` are those of `--address`. */
export function selectMainContainer(
  template: PodTemplate,
  objects: readonly ApiObject[],
  ports: readonly number[],
): Container {
  const annotated = template.metadata?.annotations?.['kubectl.kubernetes.io/default-container'];
  const targets = objects
    .filter((object) => selectsPod(object, template))
    .flatMap(({ spec }) => spec?.ports ?? [])
    .map(({ port, targetPort = port }) => targetPort);
  const declares = ({ ports: own = [] }: Container, wanted: readonly unknown[]): boolean =>
    own.some(({ name, containerPort }) => wanted.includes(containerPort) || wanted.includes(name));
  // Clients may connect to a proxy or a sentinel beside the server, so the role ranks above the ports.
  const preferences: ((container: Container) => boolean)[] = [
    ({ name }) => name === annotated,
    (container) => !isAuxiliary(gatherEvidence(describeContainer(container))),
    (container) => declares(container, ports),
    (container) => declares(container, targets),
  ];
  let candidates: readonly Container[] = template.spec.containers;
  for (const isPreferred of preferences)
    if (candidates.some(isPreferred)) candidates = candidates.filter(isPreferred);
  return candidates[0] as Container;
}

export function describeContainer({
  name,
  image,
  command,
  args,
  env,
}: Container): MemberDescription {
  return {
    name,
    image: String(image).replace(/@.*|:[^/]*$/, ''),
    isBuilt: false,
    command: [command ?? [], args ?? []].flat().map(String),
    settings: (env ?? []).map((each) => `${each.name}=${each.value ?? ''}`).join('\n'),
    references: [],
  };
}

export function selectsPod({ kind, spec }: ApiObject, { metadata }: PodTemplate): boolean {
  const labels = kind === 'Service' ? Object.entries(spec?.selector ?? {}) : [];
  return labels.length > 0 && labels.every(([key, value]) => metadata?.labels?.[key] === value);
}

/** Returns whether a container has a volume for its data. The kubelet discards all its other files at a restart. */
export function hasDataVolume({ volumeMounts }: Container, { spec }: PodTemplate): boolean {
  const projected = (spec.volumes ?? []).filter((volume) =>
    PROJECTED.some((type) => type in volume),
  );
  return (volumeMounts ?? []).some(
    ({ name, readOnly }) => readOnly !== true && !projected.some((volume) => volume.name === name),
  );
}
