/** Explains why pods do not start. Kubernetes itself retries forever. */
import { suggestFix } from './kubectl.ts';
import { type ApiEvent, type ContainerStatus, findCondition, type Pod } from './objects.ts';

export interface Problem {
  /** The problem is final once this object has had one for `graceMs`. */
  readonly subject: string;
  readonly graceMs: number;
  readonly message: string;
  readonly fix: string;
}

const GRACE_MS = 10_000;
/** A provisioner may need minutes for a volume, and an autoscaler for a node. */
const PROVISIONING_MS = 300_000;
const PROVISIONING = /^(?:TriggeredScaleUp|Nominated|(?:External)?Provisioning)$/;
/** Many servers exit once or twice while their peers have no DNS records yet. */
const MAX_RESTARTS = 3;

export const BUILD_AGENT =
  'Build it with hermes agent-image NAME, push it or load it into the nodes, and pass --agent-image NAME.';

/** `events` must be in the order of their last occurrence. */
export function diagnosePod(pod: Pod, events: readonly ApiEvent[]): Problem[] {
  const { name: subject, uid } = pod.metadata;
  const { initContainerStatuses = [], containerStatuses = [], phase } = pod.status;
  const problems = [...initContainerStatuses, ...containerStatuses].flatMap((status) =>
    diagnoseContainer(subject, status),
  );
  const last = events.findLast(({ involvedObject }) => involvedObject.uid === uid);
  const isBlocked = last?.reason === 'FailedMount' || last?.reason === 'FailedCreatePodSandBox';
  const cause = findCondition(pod, 'PodScheduled', 'False') ?? (isBlocked ? last : undefined);
  if (phase !== 'Pending' || cause === undefined) return problems;
  const isAboutVolumes = /volume/i.test(cause.message ?? '');
  const isProvisioning = events.some(
    ({ reason = '', involvedObject }) =>
      PROVISIONING.test(reason) && (involvedObject.uid === uid || (isAboutVolumes && !isBlocked)),
  );
  const fix = isAboutVolumes
    ? 'Check that its Secrets, ConfigMaps and storage classes exist, and that the cluster can provide its volumes.'
    : 'Lower its resource requests, relax its affinity rules, or add nodes.';
  const message = `the pod ${subject} stays pending: ${cause.message?.replace(/ (?:preemption:|no new claims).*/, '')}`;
  return [{ subject, graceMs: isProvisioning ? PROVISIONING_MS : GRACE_MS, message, fix }];
}

export function diagnoseContainer(
  pod: string,
  { name, image, state, lastState, restartCount }: ContainerStatus,
): Problem[] {
  const { reason = '', message = reason } = state.waiting ?? {};
  const report = (graceMs: number, text: string, fix: string): Problem[] => [
    {
      subject: `${pod}/${name}`,
      graceMs,
      message: text,
      fix: name.startsWith('hermes-') ? BUILD_AGENT : fix,
    },
  ];
  if (/Image/.test(reason))
    return report(
      0,
      `the pod ${pod} cannot pull the image ${image}: ${message}`,
      'Check its name and the imagePullSecrets, or load it into the nodes (kind load docker-image).',
    );
  if (reason.startsWith('CreateContainer'))
    return report(
      GRACE_MS,
      `the container ${name} of ${pod} cannot be created: ${message}`,
      'Correct its manifest, and include the objects that it refers to.',
    );
  const exit = state.terminated ?? lastState?.terminated;
  if (exit === undefined || exit.exitCode === 0 || state.running !== undefined) return [];
  if (exit.reason === 'StartError')
    return report(
      0,
      `the container ${name} of ${pod} cannot start: ${exit.message}`,
      'Check its command.',
    );
  return restartCount < MAX_RESTARTS
    ? []
    : report(
        0,
        `the container ${name} of ${pod} keeps exiting with code ${exit.exitCode}.`,
        `See nodes/${pod}.log in the run's directory.`,
      );
}

/** Finds the controllers whose pods were rejected at admission, and the Jobs that have failed. */
export function diagnoseControllers(events: readonly ApiEvent[]): Problem[] {
  const latest = new Map(
    events.map((event) => [`${event.involvedObject.kind}/${event.involvedObject.name}`, event]),
  );
  return [...latest]
    .filter(([, { reason }]) => reason === 'FailedCreate' || reason === 'BackoffLimitExceeded')
    .map(([subject, { message = '' }]) => ({
      subject,
      graceMs: GRACE_MS,
      message: `${subject} failed: ${message}`,
      fix: suggestFix(message) ?? 'Correct its manifest.',
    }));
}
