import { Definite, Unavailable } from '../../src/cluster/target-api.ts';

/** Classifies the error of a request that changes nothing. */
export function asDefinite(error: Error): never {
  throw error instanceof Definite ? error : new Unavailable(error.message);
}
