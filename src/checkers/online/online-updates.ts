/** Checks `linearizable-updates` online. It ignores reads, which may return any earlier state, until the final check. */
import type { HistoryEvent } from '../../history/event.ts';
import { asFailure, isRead } from '../linearizable-updates.ts';
import { OnlineKeys } from './online-keys.ts';

export class OnlineUpdates extends OnlineKeys {
  override take(event: HistoryEvent): void {
    const isObservation = event.type === 'fail' || (event.type === 'ok' && isRead(event));
    super.take(isObservation ? asFailure(event) : event);
  }
}
