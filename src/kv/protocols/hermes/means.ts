/** What a broken invariant means for people who do not know the protocol. */

/** Sentences by invariant; they are told of a node, where what was found names one. */
const SENTENCES: Readonly<Record<string, (node: string) => string>> = {
  I1: () => 'two replicas would answer a read of the same key with different values',
  I2: () => 'one and the same write has two different values',
  I3: (node) => `${node} has gone back to an older state of a key, or contradicts itself`,
  I4: (node) => `${node} lacks a write that was already finished`,
  I5: (node) => `${node} would answer with a write that other replicas may not have`,
  I6: () => 'another write took effect in the middle of a read-modify-write',
  I7: () => 'a write took effect although its client was told that it had failed',
  I8: (node) => `${node} would answer with an older value than one already seen`,
  I9: () => 'a write was put before one that was finished when it began',
  I10: () => 'an old value was read again after a newer one',
  I11: (node) => `${node} served clients although it was not let to: it is no member of the group`,
  I12: () => 'a client got two answers to one request',
  I13: () => 'a write was finished although one of the replicas never had it',
  M1: () => 'the replicas disagree on who belongs to the group',
  M2: (node) => `${node} may still answer reads although it was removed from the group`,
  M3: () => 'the group changed in a way by which data can get lost',
  M4: (node) => `${node} counts on its lease for longer than it was given`,
  M6: (node) => `${node} was made a member without all finished writes`,
};

/** A sentence without its full stop; undefined: there is no such invariant. `found`: what it said. */
export function means(invariant: string, found: string): string | undefined {
  return SENTENCES[invariant]?.(/.*\b(n\d+)\b/s.exec(found)?.[1] ?? 'a replica');
}
