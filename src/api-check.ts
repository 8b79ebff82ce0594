/** `hermes/check`: the part of the public API that records and checks histories. It loads no runner, store or driver. */
export type { Json, NodeName, NodeStatus, Op, OpName, Outcome, Value } from './base/operation.ts';
export { Definite, Unavailable } from './base/operation.ts';
export type { Checker, CheckerResult, Model, NondeterministicModel } from './checkers/checker.ts';
export type { ConsistencyModel } from './checkers/elle/models.ts';
export { explain } from './checkers/explain.ts';
export {
  checkLinearizable,
  type CheckLinearizableOptions,
  checkProperties,
  checkTransactions,
  type CheckTransactionsOptions,
} from './checkers/user-checks.ts';
export type { Anomaly, Limits, Verdict } from './checkers/verdict.ts';
export type { History, HistoryEvent, NemesisEvent } from './history/event.ts';
export { record, type Recording } from './history/record.ts';
export { UserError } from './base/user-error.ts';
