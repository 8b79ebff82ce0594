/** Explains why pods do not start. Kubernetes itself retries forever. */
import { suggestFix } from './kubectl.ts';
import type { ApiEvent, ContainerStatus, Pod } from './objects.ts';
import { findCondition, findExit, listStatuses } from './objects.ts';

/** A problem is final once its subject has had one for `graceMs`. */
export type Problem = Readonly<{ subject: string; text: string; fix: string; graceMs: number }>;

const GRACE_MS = 10_000;
/** The Cluster Autoscaler aims to react to an unschedulable pod within 30 s, or 60 s in a large cluster. */
const UNSCHEDULABLE_MS = 60_000;
/** A provisioner may need minutes for a volume, and an autoscaler for a node. */
const PROVISIONING_MS = 300_000;
const PROVISIONING = /^(?:TriggeredScaleUp|Nominated|(?:External)?Provisioning)$/;
/** Many servers exit once or twice while their peers have no DNS records yet. */
const MAX_RESTARTS = 3;

export const BUILD_AGENT =
  'Build it with hermes agent-image NAME, push it or load it into the nodes, and pass --agent-image NAME.';
const LOAD_IMAGE = 'Check its name and the imagePullSecrets, or load it into the nodes.';
const CORRECT = 'Correct its manifest, and include the objects that it refers to.';

export function diagnosePod(pod: Pod, events: readonly ApiEvent[]): Problem[] {
  const { name, uid } = pod.metadata;
  const own = events.filter(({ involvedObject }) => involvedObject.uid === uid);
  const isBlocked = /^Failed(?:Mount|CreatePodSandBox)$/.test(own.at(-1)?.reason ?? '');
  const cause = (isBlocked ? own.at(-1) : findCondition(pod, 'PodScheduled', 'False'))?.message;
  if (pod.status.phase !== 'Pending' || cause === undefined)
    return listStatuses(pod).flatMap((status) => diagnoseContainer(name, status));
  const needsVolume = /volume/i.test(cause);
  const related = needsVolume && !isBlocked ? events : own;
  const isSlow = related.some(({ reason = '' }) => PROVISIONING.test(reason));
  const fix = needsVolume
    ? 'Check that its Secrets, ConfigMaps and storage classes exist, and that the cluster can provide its volumes.'
    : 'Lower its resource requests, relax its affinity rules, or add nodes.';
  const text = `stays pending: ${cause.replace(/ (?:preemption:|no new claims).*/, '')}`;
  const mayScaleUp = !isBlocked && !own.some(({ reason }) => reason === 'NotTriggerScaleUp');
  const graceMs = mayScaleUp ? UNSCHEDULABLE_MS : GRACE_MS;
  return [{ subject: `the pod ${name}`, text, fix, graceMs: isSlow ? PROVISIONING_MS : graceMs }];
}

export function diagnoseContainer(pod: string, status: ContainerStatus): Problem[] {
  const { name, image, state, restartCount } = status;
  const { reason = '', message = reason } = state.waiting ?? {};
  const subject = name === pod ? `the pod ${pod}` : `the container ${name} of ${pod}`;
  const report = (text: string, fix = CORRECT, graceMs = 0): Problem[] => [
    { subject, text, fix: name.startsWith('hermes-') ? BUILD_AGENT : fix, graceMs },
  ];
  if (/Image/.test(reason)) return report(`cannot pull ${image}: ${message}`, LOAD_IMAGE);
  if (reason.startsWith('CreateContainer'))
    return report(`cannot start: ${message}`, CORRECT, GRACE_MS);
  const exit = state.running === undefined ? findExit(status) : undefined;
  if (exit?.reason === 'StartError') return report(`cannot start: ${exit.message}`);
  if (reason !== 'CrashLoopBackOff' || restartCount < MAX_RESTARTS) return [];
  return report(
    `keeps exiting with code ${exit?.exitCode}.`,
    "See its log in the run's directory.",
  );
}

/** Finds the controllers whose pods were rejected at admission, and the Jobs that have failed. */
export function diagnoseControllers(events: readonly ApiEvent[]): Problem[] {
  const bySubject = Map.groupBy(events, ({ involvedObject: { kind, name } }) => `${kind}/${name}`);
  return [...bySubject].flatMap(([subject, list]) => {
    const { reason, message = '' } = list.at(-1) as ApiEvent;
    if (reason !== 'FailedCreate' && reason !== 'BackoffLimitExceeded') return [];
    const fix = suggestFix(message) ?? CORRECT;
    return [{ subject, text: `failed: ${message}`, fix, graceMs: GRACE_MS }];
  });
}
