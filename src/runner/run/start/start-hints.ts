/**
 * Explains why a cluster did not form. Without `Target.ports`, each node sees its peers at the addresses of link proxies,
 * so a system whose nodes tell each other their addresses never forms a cluster, and its own errors rarely say why.
 */
import { UserError } from '../../../base/user-error.ts';
import type { Verdict } from '../../../checkers/verdict.ts';
import { NotReadyError } from '../../../cluster/start-errors.ts';
import type { PlanContext } from '../../plan/plan-context.ts';
import type { Plan } from '../../plan/plan.ts';
import { selectTail } from '../logs/run-logs.ts';
import { ownsNodes } from '../../../base/deployment-facts.ts';

const HINT =
  "If the nodes cannot reach each other, add ports: ['peer'] to the target and take all addresses from node.places. The addresses in node.peers belong to proxies and differ on each node, which breaks systems whose nodes advertise or compare their addresses (docs/guides/your-system.md).";

/** Adds the end of the node's log and the hints to the error of a cluster that did not become ready. */
export function explainStartError(error: unknown, plan: Plan, context: PlanContext): unknown {
  if (!(error instanceof UserError)) return error;
  if (!/was not ready within|exited before it was ready|setup\(\)/.test(error.message))
    return error;
  const tail = error instanceof NotReadyError ? selectTail(error.log) : [];
  const log = tail.length > 0 && ['Its log ends with:', ...tail].join('\n  ');
  const serverSettings =
    plan.knobs &&
    `The seed chose the settings ${plan.knobs.join(' ')}. To test the defaults instead, run hermes fuzz with --no-knobs.`;
  const additions = [log, serverSettings, usesProxies(plan, context) && HINT].filter(Boolean);
  if (additions.length === 0) return error;
  return new UserError(error.message, [error.hint, ...additions].filter(Boolean).join('\n'));
}

/** Adds the hint to the verdict on a cluster that served nothing, or that did not serve even without faults. */
export function explainVerdict(verdict: Verdict, plan: Plan, context: PlanContext): Verdict {
  if (verdict.valid !== 'unknown' || !usesProxies(plan, context)) return verdict;
  const reasons = [
    'no-response',
    ...(plan.faults.length === 0 ? ['not-served', 'not-recovered'] : []),
  ];
  return reasons.includes(verdict.reason) ? { ...verdict, why: `${verdict.why} ${HINT}` } : verdict;
}

function usesProxies(plan: Plan, { subject: { module, target } }: PlanContext): boolean {
  return (
    module !== undefined && target.ports === undefined && plan.nodes.length > 1 && ownsNodes(plan)
  );
}
