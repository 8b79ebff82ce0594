/** Derives the members of a deployment from its manifests or its pods. A member keeps its name when its pod is replaced. */
import { UserError } from '../../base/user-error.ts';
import { gatherEvidence, type Evidence } from '../roles/evidence.ts';
import { describeContainer, hasDataVolume, selectMainContainer, selectsPod } from './containers.ts';
import type { ApiObject, Pod, PodTemplate } from './objects.ts';
import { findCondition, findContainer, findOwner, keepsRunning, nameObject } from './objects.ts';

/** `owner` is the controller that replaces the pod, as `Kind/name`. */
export type PodName = { readonly name: string; readonly owner?: string | undefined };
/** `wasReady` is set for a running pod that was ready before the first fault. */
type Slot = PodName & { readonly template: PodTemplate; readonly wasReady?: boolean };

export interface Member extends Slot {
  /** The members with the same value replicate each other. */
  readonly group: string;
  /** The container that pauses and kills affect. */
  readonly container: string;
  /** The members whose names or Services occur in this one's settings. */
  readonly references: readonly string[];
  readonly canRollOut: boolean;
  readonly hasVolume: boolean;
  readonly isPersistent: boolean;
}

/** Returns the members that the manifests will create, or undefined if an operator or the cluster decides that. */
export function predictMembers(
  objects: readonly ApiObject[],
  ports: readonly number[] = [],
): Member[] | undefined {
  const isCustom = objects.some(({ apiVersion }) => /\..*(?<!\.k8s\.io)\//.test(apiVersion));
  if (isCustom || objects.some(({ kind }) => /^(?:Daemon|Replica)/.test(kind))) return undefined;
  const slots = objects.filter(keepsRunning).flatMap((object): Slot[] => {
    const { kind, metadata, spec } = object;
    if (kind === 'Pod') return [{ name: metadata.name, template: object as PodTemplate }];
    if (kind !== 'StatefulSet' && kind !== 'Deployment') return [];
    return Array.from({ length: spec?.replicas ?? 1 }, (_, i) => ({
      name: `${metadata.name}-${i + (spec?.ordinals?.start ?? 0)}`,
      owner: nameObject(object),
      template: spec?.template as PodTemplate,
    }));
  });
  return describeAll(slots, objects, ports);
}

/** Pods with random names are numbered instead, so that a plan also fits their replacements. */
export function observeMembers(
  pods: readonly Pod[],
  objects: readonly ApiObject[],
  ports: readonly number[] = [],
): Member[] {
  const byOwner = Map.groupBy(pods, ({ metadata }) => findOwner(metadata));
  const slots = pods.map((pod): Slot => {
    const owner = findOwner(pod.metadata);
    const numbered = `${owner?.split('/')[1]}-${byOwner.get(owner)?.indexOf(pod)}`;
    const name = pod.metadata.generateName && !hasStableNames(owner) ? numbered : pod.metadata.name;
    return { name, owner, template: pod, wasReady: findCondition(pod, 'Ready') !== undefined };
  });
  return describeAll(slots, objects, ports);
}

export function hasStableNames(owner: string | undefined): boolean {
  return owner?.startsWith('StatefulSet/') ?? true;
}

export function toEvidence(member: Member): Evidence {
  const { name, owner, template, container, references, isPersistent } = member;
  return gatherEvidence({
    ...describeContainer(findContainer(template, container)),
    name,
    references,
    isStateless: !isPersistent && !hasStableNames(owner),
  });
}

function describeAll(
  slots: readonly Slot[],
  objects: readonly ApiObject[],
  ports: readonly number[],
): Member[] {
  for (const { name, owner, template } of slots)
    if (!template?.spec?.containers?.[0]?.name)
      throw new UserError(`${owner ?? name} has no list of containers.`, 'Check its indentation.');
  return slots.map((slot) => {
    const words = listWords(slot.template, objects);
    const services = objects.filter(({ metadata }) => words.has(metadata.name));
    const references = slots
      .filter(
        ({ name, template }) =>
          words.has(name) || services.some((each) => selectsPod(each, template)),
      )
      .map(({ name }) => name);
    return { ...describe(slot, objects, ports), references };
  });
}

/** Returns the words in the commands and variables of a pod, and in the ConfigMaps that it uses. */
function listWords({ spec }: PodTemplate, objects: readonly ApiObject[]): Set<string> {
  const containers = [...spec.containers, ...(spec.initContainers ?? [])].map(describeContainer);
  const files = objects
    .filter(
      ({ kind, metadata }) =>
        kind === 'ConfigMap' && JSON.stringify(spec).includes(`"${metadata.name}"`),
    )
    .flatMap(({ data }) => Object.values(data ?? {}));
  const texts = [
    ...containers.flatMap(({ command, settings }) => [...command, settings]),
    ...files,
  ];
  return new Set(texts.join(' ').split(/[^\w-]+/));
}

function describe(
  slot: Slot,
  objects: readonly ApiObject[],
  ports: readonly number[],
): Omit<Member, 'references'> {
  const { name, owner, template } = slot;
  const main = selectMainContainer(template, objects, ports);
  const workload = objects.find((object) => nameObject(object) === owner);
  const operator = workload && findOwner(workload.metadata);
  const { replicas, updateStrategy: strategy, volumeClaimTemplates: claims } = workload?.spec ?? {};
  const { image, variant } = gatherEvidence({ ...describeContainer(main), name });
  // Some operators own the pods of several roles directly, and others create a StatefulSet for each replica.
  const isWholeGroup = workload !== undefined && (operator === undefined || replicas !== 1);
  const group = isWholeGroup ? `${owner}` : `${operator ?? owner} ${image} ${variant}`;
  // An operator would revert the change of the template that starts a rollout.
  const isFixed = operator || strategy?.type === 'OnDelete' || strategy?.rollingUpdate?.partition;
  const claim = claims?.[0] ?? template.spec.volumes?.find((each) => each.persistentVolumeClaim);
  const hasVolume = hasDataVolume(main, template);
  return {
    ...slot,
    group,
    container: main.name,
    canRollOut: Boolean(workload && !isFixed),
    hasVolume,
    isPersistent: hasVolume && Boolean(claim),
  };
}
