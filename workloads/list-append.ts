/**
 * Transactions that append to and read lists, checked for anomalies with Elle. On a system without transactions, each
 * has a single micro-operation and is recorded as a plain append or read.
 */
import append from './append.ts';
import type { Workload } from '../src/runner/clients/workload.ts';
import { transactional } from './transactions.ts';

const workload: Workload = transactional({
  ...append,
  name: 'list-append',
  about: 'appends and reads of lists, checked as transactions (Elle)',
  checks: ['elle'],
  model: 'list-append',
});

export default workload;
