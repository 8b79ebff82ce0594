/**
 * Transactions that write unique values to registers and read them, checked for anomalies with Elle. On a system
 * without transactions, each has a single micro-operation and is recorded as a plain write or read.
 */
import register from './register.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import { transactional } from './transactions.ts';

const workload: Workload = transactional({
  ...register,
  name: 'rw-register',
  about: 'writes and reads of unique values, checked as transactions (Elle)',
  checks: ['elle'],
  model: 'rw-register',
});

export default workload;
