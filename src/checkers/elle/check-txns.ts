/** Checks a transactional history that was read directly into columns, without an object per event. */
import type { HistoryHeader } from '../../history/event.ts';
import type { Txns } from '../../history/columnar/txns.ts';
import { USUAL_CHECKS, checksOf } from '../check-names.ts';
import type { CheckRequest } from '../check.ts';
import type { Verdict } from '../verdict.ts';
import { judgeTxns } from './judge-transactions.ts';
import { modelsAsked } from './models.ts';
import { decline } from '../decline.ts';

/** Declines if a requested checker is only available through `checkHistory`. */
export function checkTxns(txns: Txns, header: HistoryHeader, request: CheckRequest = {}): Verdict {
  const checkers = request.checkers ?? checksOf(header) ?? USUAL_CHECKS;
  if (!checkers.includes('elle') || !checkers.every((name) => USUAL_CHECKS.includes(name)))
    decline('checkers other than elle were requested');
  const { initial = header.initial, consistencyModels = modelsAsked(header) } = request;
  return judgeTxns(txns, { ...request, initial, consistencyModels });
}
