/** Derives the members of a deployment from its manifests or its pods. A member keeps its name when its pod is replaced. */
import { UserError } from '../../../base/user-error.ts';
import { gatherEvidence, type Evidence } from '../../roles/evidence.ts';
import type { ApiObject, Pod, PodTemplate } from './objects.ts';
import { findMainContainer, findOwner, keepsRunning, nameObject } from './objects.ts';

/** `owner` is the controller that replaces the pod, as `Kind/name`. */
export type PodName = { readonly name: string; readonly owner?: string | undefined };
type Slot = PodName & { readonly template: PodTemplate };

export interface Member extends Slot {
  /** The members with the same value replicate each other. */
  readonly group: string;
  readonly canRollOut: boolean;
  readonly isPersistent: boolean;
}

/** Returns the members that the manifests will create, or undefined if an operator or the cluster decides that. */
export function predictMembers(objects: readonly ApiObject[]): Member[] | undefined {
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
  return slots.map((slot) => describe(slot, objects));
}

/** Pods with random names are numbered instead, so that a plan also fits their replacements. */
export function observeMembers(pods: readonly Pod[], workloads: readonly ApiObject[]): Member[] {
  const byOwner = Map.groupBy(pods, ({ metadata }) => findOwner(metadata));
  return pods.map((pod) => {
    const owner = findOwner(pod.metadata);
    const numbered = `${owner?.split('/')[1]}-${byOwner.get(owner)?.indexOf(pod)}`;
    const name = pod.metadata.generateName && !hasStableNames(owner) ? numbered : pod.metadata.name;
    return describe({ name, owner, template: pod }, workloads);
  });
}

export function hasStableNames(owner: string | undefined): boolean {
  return owner?.startsWith('StatefulSet/') ?? true;
}

export function toEvidence({ name, template }: Slot): Evidence {
  const main = findMainContainer(template);
  const command = [main.command ?? [], main.args ?? []].flat().map(String);
  const image = String(main.image).replace(/@.*|:[^/]*$/, '');
  return gatherEvidence({ name, image, command, isBuilt: false, settings: '', references: [] });
}

function describe(slot: Slot, objects: readonly ApiObject[]): Member {
  const { name, owner, template } = slot;
  if (!template?.spec?.containers?.[0]?.name)
    throw new UserError(`${owner ?? name} has no list of containers.`, 'Check its indentation.');
  const workload = objects.find((object) => nameObject(object) === owner);
  const operator = workload && findOwner(workload.metadata);
  const { replicas, updateStrategy: strategy, volumeClaimTemplates: claims } = workload?.spec ?? {};
  const { image, variant } = toEvidence(slot);
  // Some operators own the pods of several roles directly, and others create a StatefulSet for each replica.
  const isWholeGroup = workload !== undefined && (operator === undefined || replicas !== 1);
  const group = isWholeGroup ? `${owner}` : `${operator ?? owner} ${image} ${variant}`;
  // An operator would revert the change of the template that starts a rollout.
  const isFixed = operator || strategy?.type === 'OnDelete' || strategy?.rollingUpdate?.partition;
  const claim = claims?.[0] ?? template.spec.volumes?.find((each) => each.persistentVolumeClaim);
  return {
    ...slot,
    group,
    canRollOut: Boolean(workload && !isFixed),
    isPersistent: Boolean(claim),
  };
}
