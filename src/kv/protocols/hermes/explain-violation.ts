/** Explains invariant violations to readers who do not know the protocol. */
import { M8_EXPLANATION } from '../membership/invariants.ts';
import { SYNCED_LOG_EXPLANATION } from '../synced-logs.ts';

/** The explanation of each invariant, given the node that the violation message names. */
const EXPLANATIONS: Readonly<Record<string, (node: string) => string>> = {
  I1: () => 'two replicas would return different values for the same key',
  I2: () => 'the same write has two different values',
  I3: (node) => `${node} has reverted a key to an older version, or its state is inconsistent`,
  I4: (node) => `${node} is missing a completed write`,
  I5: (node) => `${node} would return a write that other replicas may not have`,
  I6: () => 'another write took effect in the middle of a read-modify-write',
  I7: () => 'a write took effect although it was reported to the client as failed',
  I8: (node) => `${node} would return a value older than one that was already observed`,
  I9: () => 'a write was ordered before another that had completed before it began',
  I10: () => 'an old value was read again after a newer one',
  I11: (node) => `${node} served clients although it is not a member of the group`,
  I12: () => 'a client received two responses to one request',
  I13: () => 'a write completed although one of the replicas never received it',
  I14: (node) => `a request at ${node} did not get its turn, so it could starve`,
  I15: () => 'the replicas disagree about which deleted keys they have freed',
  I16: () => SYNCED_LOG_EXPLANATION,
  M1: () => 'the replicas disagree about the membership of the group',
  M2: (node) => `${node} may still serve reads although it was removed from the group`,
  M3: () => 'the membership changed in a way that can lose data',
  M4: (node) => `${node} uses its lease for longer than it was granted`,
  M6: (node) => `${node} became a member although it is missing completed writes`,
  M8: () => M8_EXPLANATION,
};

/**
 * Returns an explanation without a final full stop, or undefined for an unknown invariant. `message` is the violation
 * message.
 */
export function explainViolation(invariant: string, message: string): string | undefined {
  return EXPLANATIONS[invariant]?.(/.*\b(n\d+)\b/s.exec(message)?.[1] ?? 'a replica');
}
