import { cases } from '../../base/cases.case.ts';
import { testLiveness } from './liveness-seeds.case.ts';

testLiveness('hermes', 1, cases(1000, 20), 2);
