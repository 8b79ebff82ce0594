/** The fields of Kubernetes objects that hermes reads. */

type Labels = Readonly<Record<string, string>>;

export interface Metadata {
  readonly name: string;
  readonly namespace?: string;
  readonly generateName?: string;
  readonly uid?: string;
  readonly labels?: Labels;
  readonly annotations?: Labels;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly ownerReferences?: readonly { kind: string; name: string; controller?: boolean }[];
}

interface Condition {
  readonly type: string;
  readonly status: string;
  readonly message?: string;
}

/** A manifest or a live object of any kind. */
export interface ApiObject {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Metadata;
  readonly data?: Labels;
  readonly stringData?: Labels;
  readonly spec?: Partial<PodSpec> & {
    readonly replicas?: number;
    readonly ordinals?: { readonly start?: number };
    readonly template?: PodTemplate;
    readonly updateStrategy?: { type?: string; rollingUpdate?: { partition?: number } };
    readonly volumeClaimTemplates?: readonly unknown[];
    readonly type?: string;
    readonly ports?: readonly { readonly port: number }[];
  };
  readonly status?: { readonly conditions?: readonly Condition[] };
}

export interface PodTemplate {
  readonly metadata?: Partial<Metadata>;
  readonly spec: PodSpec;
}

interface PodSpec {
  readonly containers: readonly Container[];
  readonly hostNetwork?: boolean;
  readonly hostPID?: boolean;
  readonly shareProcessNamespace?: boolean;
  readonly restartPolicy?: string;
  readonly volumes?: readonly { readonly persistentVolumeClaim?: unknown }[];
}

export interface Container {
  readonly name: string;
  readonly image: string;
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly livenessProbe?: unknown;
  readonly securityContext?: object;
}

export interface Pod extends PodTemplate {
  readonly metadata: Metadata;
  readonly status: {
    readonly phase: string;
    readonly podIP?: string;
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly conditions?: readonly Condition[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly ephemeralContainerStatuses?: readonly ContainerStatus[];
  };
}

export interface ContainerStatus {
  readonly name: string;
  readonly image: string;
  readonly containerID?: string;
  readonly restartCount: number;
  readonly state: ContainerState;
  readonly lastState?: ContainerState;
}

interface ContainerState {
  readonly running?: { readonly startedAt: string };
  readonly waiting?: { readonly reason?: string; readonly message?: string };
  readonly terminated?: Termination;
}

export interface Termination {
  readonly containerID?: string;
  readonly exitCode: number;
  readonly reason?: string;
  readonly message?: string;
  readonly finishedAt: string;
}

export interface ApiEvent {
  readonly metadata: Metadata;
  readonly involvedObject: { readonly kind: string; readonly name: string; readonly uid?: string };
  readonly reason?: string;
  readonly message?: string;
}

/** Returns the container that pauses and kills affect, which is the one that `kubectl exec` would choose. */
export function findMainContainer({ metadata, spec }: PodTemplate): Container {
  const preferred = metadata?.annotations?.['kubectl.kubernetes.io/default-container'];
  return (
    spec.containers.find(({ name }) => name === preferred) ?? (spec.containers[0] as Container)
  );
}

export function findStatus({ status }: Pod, container: string): ContainerStatus | undefined {
  const all = [...(status.containerStatuses ?? []), ...(status.ephemeralContainerStatuses ?? [])];
  return all.find(({ name }) => name === container);
}

export function findCondition(
  { status }: Pick<ApiObject, 'status'>,
  type: string,
  value: 'True' | 'False',
): Condition | undefined {
  return status?.conditions?.find((each) => each.type === type && each.status === value);
}

export function hasEnded({ status }: Pod): boolean {
  return status.phase === 'Succeeded' || status.phase === 'Failed';
}

/** Returns the controller of an object as `Kind/name`. A Deployment stands for its ReplicaSets. */
export function findOwner({ ownerReferences, labels }: Metadata): string | undefined {
  const owner = ownerReferences?.find(({ controller }) => controller) ?? ownerReferences?.[0];
  const hash = labels?.['pod-template-hash'];
  if (owner?.kind === 'ReplicaSet' && hash !== undefined)
    return `Deployment/${owner.name.slice(0, -hash.length - 1)}`;
  return owner && `${owner.kind}/${owner.name}`;
}

/** Returns every object within a value. Custom resources embed pod settings at any depth. */
export function listNested(value: unknown): Readonly<Record<string, unknown>>[] {
  if (typeof value !== 'object' || value === null) return [];
  return [value as Record<string, unknown>, ...Object.values(value).flatMap(listNested)];
}
