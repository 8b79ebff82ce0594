/**
 * Reads and blind writes. Every value is written once, so each read identifies its write and the fast zone-based
 * checker applies.
 */
import type { Workload } from '../src/runner/clients/workload.ts';
import { initUniqueValues, readOrWrite, type UniqueValuesState } from './unique-values.ts';

const register: Workload<UniqueValuesState> = {
  name: 'register',
  about: 'reads and blind writes of unique values',
  needs: ['read', 'write'],
  opaqueValues: true,
  checks: ['linearizable'],
  model: 'register',
  mix: { read: 50, write: 50 },

  init: initUniqueValues,
  next: (s, { key, random }) => readOrWrite(s, key, random),
};

export default register;
