/** Decides which maintenance operations of a target a run calls. */
import { holdsUserData, isSimulated, ownsNodes } from '../../base/deployment-facts.ts';
import { UserError } from '../../base/user-error.ts';
import { type Fault, hasHandovers } from '../../nemesis/fault.ts';
import { MAINTENANCE } from '../../nemesis/presets.ts';
import { isMaintenance, type NemesisWords } from './nemesis-words.ts';
import type { PlanContext } from './plan-context.ts';
import type { PlanRequest } from './plan-request.ts';

/** Returns the maintenance operations that a run may call. */
export function listMaintenance(context: PlanContext): string[] {
  const isAllowed = !holdsUserData(context) && !isSimulated(context);
  return isAllowed ? Object.keys(context.subject.target.maintenance ?? {}) : [];
}

/** Returns the operations that need not be named to be called. One may block the system, which `--max-outage` forbids. */
export function listUnnamedMaintenance(request: PlanRequest, context: PlanContext): string[] {
  return request.maxOutageS === undefined ? listMaintenance(context) : [];
}

/** Returns the operations that a run calls without being asked to. */
export function listOwnMaintenance(request: PlanRequest, context: PlanContext): string[] {
  return ownsNodes(context) ? listUnnamedMaintenance(request, context) : [];
}

/** Returns the maintenance operations that run in the background. */
export function planBackgroundMaintenance(
  request: PlanRequest,
  context: PlanContext,
  faults: readonly Fault[],
): string[] {
  const isUsual = request.nemesis === undefined || hasHandovers(faults);
  return isUsual ? listOwnMaintenance(request, context) : [];
}

export function planMaintenance(
  { preset, others }: NemesisWords,
  request: PlanRequest,
  context: PlanContext,
): string[] {
  const words = others.filter(isMaintenance);
  if (words.length === 0) return preset === 'steps' ? listUnnamedMaintenance(request, context) : [];
  const names = listMaintenance(context);
  if (names.length > 0) return words.flatMap((word) => selectOperations(word, names));
  throw new UserError(
    `--nemesis ${MAINTENANCE} is not supported here: ${holdsUserData(context) ? 'hermes did not start the nodes' : `${context.system} declares no maintenance operations`}.`,
    `Remove "${MAINTENANCE}".`,
  );
}

function selectOperations(word: string, names: readonly string[]): readonly string[] {
  if (word === MAINTENANCE) return names;
  const name = word.slice(MAINTENANCE.length + 1);
  if (names.includes(name)) return [name];
  throw new UserError(
    `--nemesis ${word}: the target has no such maintenance operation.`,
    `Its operations are: ${names.join(', ')}.`,
  );
}
