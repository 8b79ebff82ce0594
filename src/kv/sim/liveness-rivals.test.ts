import { cases } from '../../base/cases.case.ts';
import { PROTOCOL_NAMES } from '../protocols/protocols.ts';
import { testLiveness } from './liveness-seeds.case.ts';

for (const name of PROTOCOL_NAMES)
  if (name !== 'hermes' && name !== 'solo') testLiveness(name, 1, cases(100, 2));
