/** Derives the members of a deployment from its manifests or its pods. A member outlives the pods that embody it. */
import type { NodeName } from '../../../base/operation.ts';
import { UserError } from '../../../base/user-error.ts';
import { gatherEvidence, type Evidence } from '../../roles/evidence.ts';
import { nameObject } from './manifests.ts';
import {
  type ApiObject,
  findMainContainer,
  findOwner,
  type Pod,
  type PodTemplate,
} from './objects.ts';

export interface Member {
  readonly name: NodeName;
  /** The controller that replaces the member's pod, as `Kind/name`. */
  readonly owner: string | undefined;
  /** The members with the same value replicate each other. */
  readonly group: string;
  /** Whether `kubectl rollout restart` replaces all pods of the owner. */
  readonly canRollOut: boolean;
  readonly isPersistent: boolean;
  readonly template: PodTemplate;
}

export const WORKLOAD_KINDS: readonly string[] = ['StatefulSet', 'Deployment', 'DaemonSet'];

/** Returns the members that the manifests will create, or undefined if an operator or the cluster decides that. */
export function predictMembers(objects: readonly ApiObject[]): Member[] | undefined {
  if (objects.some((object) => isCustom(object) || /^(?:DaemonSet|Replica)/.test(object.kind)))
    return undefined;
  return objects.flatMap((object) => {
    const { kind, metadata, spec } = object;
    if (kind === 'Pod')
      return isService(object as PodTemplate)
        ? [describe(metadata.name, object as PodTemplate, undefined, [])]
        : [];
    if (!WORKLOAD_KINDS.includes(kind)) return [];
    return Array.from({ length: spec?.replicas ?? 1 }, (_, i) =>
      describe(
        `${metadata.name}-${i + (spec?.ordinals?.start ?? 0)}`,
        spec?.template as PodTemplate,
        nameObject(object),
        objects,
      ),
    );
  });
}

/** Pods with random names are numbered instead, so that a plan also fits their replacements. */
export function observeMembers(pods: readonly Pod[], workloads: readonly ApiObject[]): Member[] {
  return [...Map.groupBy(pods, ({ metadata }) => findOwner(metadata))].flatMap(
    ([owner, siblings]) =>
      siblings.map((pod, i) => {
        const isRandom = pod.metadata.generateName !== undefined && !hasStableNames(owner);
        return describe(
          isRandom ? `${owner?.split('/')[1]}-${i}` : pod.metadata.name,
          pod,
          owner,
          workloads,
        );
      }),
  );
}

export function hasStableNames(owner: string | undefined): boolean {
  return owner?.startsWith('StatefulSet/') ?? true;
}

/** Returns false for a pod that runs to completion, as those of Jobs do. */
export function isService({ spec }: PodTemplate): boolean {
  return (spec?.restartPolicy ?? 'Always') === 'Always';
}

export function isCustom({ apiVersion }: ApiObject): boolean {
  return apiVersion.includes('.') && !apiVersion.includes('.k8s.io/');
}

export function gatherMemberEvidence({
  name,
  template,
}: Pick<Member, 'name' | 'template'>): Evidence {
  const { image, command, args } = findMainContainer(template);
  const argv = [...(command ?? []), ...(args ?? [])].map(String);
  return gatherEvidence({
    name,
    image: String(image).replace(/@.*|:[^/]*$/, ''),
    isBuilt: false,
    command: argv,
    settings: '',
    references: [],
  });
}

function describe(
  name: NodeName,
  template: PodTemplate,
  owner: string | undefined,
  objects: readonly ApiObject[],
): Member {
  if (!Array.isArray(template?.spec?.containers) || !template.spec.containers[0])
    throw new UserError(
      `${owner ?? name} has no list of containers.`,
      'Check the indentation of its manifest.',
    );
  const workload = objects.find((object) => nameObject(object) === owner);
  const operator = workload && findOwner(workload.metadata);
  const { replicas, updateStrategy, volumeClaimTemplates } = workload?.spec ?? {};
  const { image, variant } = gatherMemberEvidence({ name, template });
  // Some operators own the pods of several roles directly, and others create a StatefulSet for each replica.
  const isWholeGroup = workload !== undefined && (operator === undefined || replicas !== 1);
  return {
    ...{ name, owner, template },
    group: isWholeGroup ? `${owner}` : `${operator ?? owner} ${image} ${variant}`,
    // An operator would revert the change of the template.
    canRollOut:
      workload !== undefined &&
      operator === undefined &&
      updateStrategy?.type !== 'OnDelete' &&
      !updateStrategy?.rollingUpdate?.partition,
    isPersistent: Boolean(
      volumeClaimTemplates?.length ||
      template.spec.volumes?.some((volume) => volume.persistentVolumeClaim),
    ),
  };
}
