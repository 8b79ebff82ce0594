/** The fields of Kubernetes objects that hermes reads. */

type Labels = Readonly<Record<string, string>>;
type Strings<Key extends string> = { readonly [K in Key]?: string };
type Condition = Strings<'type' | 'status' | 'message'>;

export interface Metadata extends Strings<'namespace' | 'generateName' | 'uid'> {
  readonly name: string;
  readonly labels?: Labels;
  readonly annotations?: Labels;
  readonly creationTimestamp?: string;
  readonly deletionTimestamp?: string;
  readonly ownerReferences?: readonly { kind: string; name: string; controller?: boolean }[];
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
    readonly clusterIP?: string;
    readonly selector?: object;
    readonly ports?: readonly { readonly port: number; readonly targetPort?: number | string }[];
    readonly egress?: unknown;
  };
}

export type PodTemplate = { readonly metadata?: Partial<Metadata>; readonly spec: PodSpec };

interface PodSpec extends Strings<'restartPolicy'> {
  readonly containers: readonly [Container, ...Container[]];
  readonly initContainers?: readonly Container[];
  readonly shareProcessNamespace?: boolean;
  readonly volumes?: readonly { readonly name: string; readonly persistentVolumeClaim?: unknown }[];
}

export interface Container extends Required<Strings<'name' | 'image'>> {
  readonly command?: readonly string[];
  readonly args?: readonly string[];
  readonly env?: readonly Strings<'name' | 'value'>[];
  readonly ports?: readonly { readonly name?: string; readonly containerPort: number }[];
  readonly volumeMounts?: readonly { readonly name: string; readonly readOnly?: boolean }[];
  readonly securityContext?: object;
}

export interface Pod extends PodTemplate {
  readonly metadata: Metadata;
  readonly status: Strings<'phase' | 'podIP'> & {
    readonly podIPs?: readonly { readonly ip: string }[];
    readonly conditions?: readonly Condition[];
    readonly initContainerStatuses?: readonly ContainerStatus[];
    readonly containerStatuses?: readonly ContainerStatus[];
    readonly ephemeralContainerStatuses?: readonly ContainerStatus[];
  };
}

export interface ContainerStatus extends Strings<'image' | 'containerID'> {
  readonly name: string;
  readonly restartCount: number;
  readonly state: { running?: Strings<'startedAt'>; waiting?: Cause; terminated?: Termination };
  readonly lastState?: { readonly terminated?: Termination };
}

type Cause = Strings<'reason' | 'message'>;
type Termination = Cause & Strings<'containerID' | 'finishedAt'> & { readonly exitCode: number };

export interface ApiEvent extends Cause {
  readonly metadata: Metadata;
  readonly involvedObject: Strings<'kind' | 'name' | 'uid'>;
}

export function nameObject({ kind, metadata }: ApiObject): string {
  return `${kind}/${metadata.name ?? metadata.generateName}`;
}

export function findContainer({ spec }: PodTemplate, container: string): Container {
  return spec.containers.find(({ name }) => name === container) ?? spec.containers[0];
}

/** Returns the ports on which the kubelet probes the containers of a pod. */
export function listProbePorts({ spec }: PodTemplate): number[] {
  const declared = listNested(spec).filter((fields) => 'containerPort' in fields);
  return listNested(spec).flatMap(({ httpGet, tcpSocket, grpc }) => {
    const { port } = (httpGet ?? tcpSocket ?? grpc ?? {}) as { port?: number | string };
    if (typeof port !== 'string') return port ?? [];
    return declared.flatMap(({ name, containerPort }) =>
      name === port ? Number(containerPort) : [],
    );
  });
}

export function listStatuses({ status }: Pod): ContainerStatus[] {
  return [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])];
}

export function findStatus(pod: Pod, container: string): ContainerStatus | undefined {
  const all = [...listStatuses(pod), ...(pod.status.ephemeralContainerStatuses ?? [])];
  return all.find(({ name }) => name === container);
}

export function findExit(status: ContainerStatus | undefined): Termination | undefined {
  return status?.state.terminated ?? status?.lastState?.terminated;
}

export function findCondition(pod: Pod, type: string, status = 'True'): Condition | undefined {
  return pod.status.conditions?.find((each) => each.type === type && each.status === status);
}

export function hasEnded({ status }: Pod): boolean {
  return status.phase === 'Succeeded' || status.phase === 'Failed';
}

export function isLive(pod: Pod | undefined): boolean {
  return pod !== undefined && !pod.metadata.deletionTimestamp && !hasEnded(pod);
}

/** Returns false for a pod that runs to completion, as those of Jobs do. */
export function keepsRunning({ spec }: Pick<ApiObject, 'spec'>): boolean {
  return (spec?.restartPolicy ?? 'Always') === 'Always';
}

/** Returns the controller of an object as `Kind/name`. A Deployment stands for its ReplicaSets. */
export function findOwner({ ownerReferences, labels }: Metadata): string | undefined {
  const owner = ownerReferences?.find(({ controller }) => controller) ?? ownerReferences?.[0];
  const hash = owner?.kind === 'ReplicaSet' && labels?.['pod-template-hash'];
  if (hash) return `Deployment/${owner.name.slice(0, -hash.length - 1)}`;
  return owner && `${owner.kind}/${owner.name}`;
}

/** Returns every object within a value. Custom resources embed pod settings at any depth. */
export function listNested(value: unknown): Readonly<Record<string, unknown>>[] {
  if (typeof value !== 'object' || value === null) return [];
  return [value as Record<string, unknown>, ...Object.values(value).flatMap(listNested)];
}
