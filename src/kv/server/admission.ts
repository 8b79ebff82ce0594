/**
 * Decides which authenticated peers belong to this replica's cluster. Both ends of a link introduce themselves with
 * their directory, their initial members and the directory by which they know the other, so both reach the same
 * conclusion. A peer of an earlier release sends no introduction, and is admitted.
 *
 * A directory that its peers have not accepted yet may have been started wrongly, so its clients wait at the gate until
 * the running peers have had time to connect.
 */
import { randomBytes } from 'node:crypto';
import { nodeId, nodeName } from '../../base/node-name.ts';
import type { NodeId, NodeName, NodeRef } from '../../base/operation.ts';
import { UserError } from '../../base/user-error.ts';
import type { MemberEvidence } from '../protocols/protocol.ts';
import {
  type ClusterRecord,
  type Directory,
  parseClusterRecord,
  readClusterFile,
  writeClusterFile,
} from './cluster-file.ts';
import type { HostOptions } from './host-options.ts';
import { FIRST_INCARNATION } from './identity.ts';
import {
  assumeInitialMembers,
  checkFlags,
  createNotAloneError,
  listFlaggedMembers,
} from './initial-members.ts';
import type { InputGate } from './input-gate.ts';

export interface AdmissionHost {
  readonly gate: Pick<InputGate<never>, 'isClosed' | 'close' | 'open'>;
  /** Called if a peer has shown that this replica was started wrongly. It must then stop. */
  onRejected(error: UserError): void;
}

export class Admission {
  readonly #options: HostOptions;
  readonly #host: AdmissionHost;
  readonly #stored: ClusterRecord | undefined;
  #record!: ClusterRecord;
  /** The initial members that this replica presents, which are not in `#record` until they are confirmed. */
  #members: readonly NodeName[] | undefined;
  /** The initial members that have never accepted this directory. */
  #unconfirmedBy: readonly NodeName[] = [];
  #saving: Promise<void> = Promise.resolve();

  /** @param stored The result of `Admission.read`. */
  constructor(options: HostOptions, stored: ClusterRecord | undefined, host: AdmissionHost) {
    this.#options = options;
    this.#stored = stored;
    this.#host = host;
  }

  /** An interrupted first start has sent no message, so its repetition is not bound by what it stored. */
  static async read({ self, dataDir }: HostOptions): Promise<ClusterRecord | undefined> {
    return self.inc === FIRST_INCARNATION ? undefined : readClusterFile(dataDir);
  }

  /** The initial members with which the state machine must boot. */
  get initialMembers(): readonly NodeId[] {
    return this.#stored?.initialMembers?.map(toId) ?? listFlaggedMembers(this.#options);
  }

  /** Whether the replica can stop without harm, because it has not served yet and no peer knew it before this start. */
  get #isOnProbation(): boolean {
    return this.#host.gate.isClosed && Object.keys(this.#stored?.peers ?? {}).length === 0;
  }

  /** Whether the replica is the only initial member, which may be due to a forgotten flag. */
  get #isAloneByDefault(): boolean {
    return this.#options.acceptors === undefined && this.#members?.join() === this.#name;
  }

  get #name(): NodeName {
    return nodeName(this.#options.self.id);
  }

  /**
   * Checks the flags against the directory. Throws a `UserError` if they contradict it.
   * @param evidence What the recovered log shows. It is undefined if the log is empty.
   */
  check(evidence: MemberEvidence | undefined): void {
    const options = this.#options;
    const stored = this.#stored;
    const directory = stored?.directory ?? createDirectory(options.self, evidence !== undefined);
    const { members, isCertain } =
      evidence === undefined || stored?.initialMembers !== undefined
        ? { members: this.initialMembers, isCertain: true }
        : assumeInitialMembers(options, evidence);
    if (isCertain && members !== undefined) checkFlags(options, members, evidence?.current);
    this.#members = members?.map(nodeName);
    const peers = stored?.peers ?? {};
    this.#record = { directory, initialMembers: isCertain ? this.#members : undefined, peers };
    const isNew = Object.keys(peers).length === 0;
    this.#unconfirmedBy = (this.#members ?? []).filter(
      (name) => name !== this.#name && peers[name] === undefined,
    );
    const awaitsPeers = this.#isAloneByDefault
      ? isNew && options.peerListen !== undefined
      : this.#unconfirmedBy.length > 0 && (isNew || directory.origin === 'bootstrap');
    if (awaitsPeers) this.#host.gate.close();
  }

  /** Stores the directory's identity, which must be durable before a peer learns it. */
  async store(): Promise<void> {
    if (JSON.stringify(this.#record) !== JSON.stringify(this.#stored))
      await writeClusterFile(this.#options.dataDir, this.#record);
  }

  /** Resolves when everything has been stored. */
  close(): Promise<void> {
    return this.#saving;
  }

  introduce(to: NodeId): string {
    const { directory, peers } = this.#record;
    const name = nodeName(to);
    const introduction = {
      directory,
      initialMembers: this.#members,
      peers: { [name]: peers[name] },
    };
    return JSON.stringify(introduction satisfies ClusterRecord);
  }

  /** Returns the reason for rejecting a peer, or undefined to admit it. */
  admit(self: NodeRef, peer: NodeRef, introduction: string | undefined): string | undefined {
    const name = nodeName(peer.id);
    const remote = introduction === undefined ? undefined : parseClusterRecord(introduction);
    if (introduction !== undefined && remote === undefined) return 'invalid introduction';
    const problem = remote && this.#compareDirectories(self, peer, remote);
    if (problem !== undefined) return problem;
    const members = remote?.initialMembers?.join(' ');
    const isConfirmed = members !== undefined && members === this.#members?.join(' ');
    if (members !== undefined && this.#members !== undefined && !isConfirmed)
      return this.#reportDifference(name, members);
    // A log in which no other node appears may still be that of a leader whose followers never took a request.
    const isAssumedAlone = this.#isAloneByDefault && this.#record.initialMembers === undefined;
    if (isAssumedAlone && !isConfirmed && this.#isOnProbation)
      return this.#stop(createNotAloneError(this.#options, `a connection from ${name} shows`));
    if (remote !== undefined) this.#remember(name, remote.directory, isConfirmed);
    this.#unconfirmedBy = this.#unconfirmedBy.filter((each) => each !== name);
    if (this.#unconfirmedBy.length === 0) this.#host.gate.open();
    return undefined;
  }

  /** Either side may be wrong, so a replica that serves or has joined a cluster only rejects the link. */
  #reportDifference(name: NodeName, members: string): string {
    const difference = `the initial members differ: ${name} has ${members}, but ${this.#name} has ${this.#members?.join(' ')}`;
    if (!this.#isOnProbation) return difference;
    return this.#stop(
      new UserError(
        difference,
        'Correct --peers or --acceptors on the replica that is wrong, and empty its directory if it is new. A replica that joins later needs the initial members in --acceptors, and no --bootstrap.',
      ),
    );
  }

  #compareDirectories(self: NodeRef, peer: NodeRef, remote: ClusterRecord): string | undefined {
    const name = nodeName(peer.id);
    const isPeerWrong = isDuplicate(peer, remote.directory, this.#record.peers[name]);
    const isSelfWrong = isDuplicate(self, this.#record.directory, remote.peers[this.#name]);
    // Neither side can tell which cluster is in use, and a forgotten replica of the old one must not stop the new one.
    if (isPeerWrong && isSelfWrong)
      return `${name} and ${this.#name} belong to different clusters with the same name; stop the replicas of the old one`;
    if (isSelfWrong) return this.#stop(this.#createDuplicateError(name));
    return isPeerWrong
      ? `${name} has another data directory than before, but was started with --bootstrap`
      : undefined;
  }

  #createDuplicateError(witness: NodeName): UserError {
    const { dataDir, protocol } = this.#options;
    const name = this.#name;
    const replacement =
      protocol.survives.data === 'memory'
        ? `To replace the other ${name}, start this one in an empty directory without --bootstrap.`
        : `${name} can vote only with its original directory.`;
    const addition =
      protocol.members === undefined
        ? ''
        : ' A new replica needs a new --id, an empty directory and no --bootstrap.';
    return new UserError(
      `${witness} knows ${name} with another data directory, so ${dataDir} was bootstrapped although the cluster existed, or two replicas have the same --id`,
      `${replacement}${addition} A new cluster needs a new --cluster name.`,
    );
  }

  #stop(error: UserError): string {
    this.#host.onRejected(error);
    return error.message;
  }

  /** The first directory of a peer is kept, because a replica may return to it after a start in an empty one. */
  #remember(name: NodeName, directory: Directory, isConfirmed: boolean): void {
    const { initialMembers, peers } = this.#record;
    const known = peers[name];
    const isNew = known === undefined || (known.origin === 'empty' && directory.origin !== 'empty');
    if (!isNew && (initialMembers !== undefined || !isConfirmed)) return;
    this.#record = {
      ...this.#record,
      initialMembers: isConfirmed ? this.#members : initialMembers,
      peers: { ...peers, [name]: isNew ? directory : known },
    };
    const { dataDir, log } = this.#options;
    // The link need not wait for the disk, because a lost update only weakens the checks until the peer reconnects.
    this.#saving = this.#saving
      .then(() => writeClusterFile(dataDir, this.#record))
      .catch((error: Error) =>
        log.warn('cannot store the identity of a peer', { peer: name, error: error.message }),
      );
  }
}

function createDirectory({ inc }: NodeRef, hasData: boolean): Directory {
  const id = randomBytes(8).toString('hex');
  if (inc === FIRST_INCARNATION) return { id, origin: 'bootstrap' };
  return { id, origin: hasData ? 'upgrade' : 'empty' };
}

/**
 * Reports whether a directory claims the first incarnation of a node that is known with another one. Any other
 * directory has only new incarnations, and knows that it has lost its predecessor's votes.
 */
function isDuplicate(
  { inc }: NodeRef,
  directory: Directory,
  known: Directory | undefined,
): boolean {
  if (directory.origin !== 'bootstrap' || known === undefined || known.id === directory.id)
    return false;
  // A peer that has seen only a replacement cannot recognize the original when it returns.
  return known.origin !== 'empty' || inc === FIRST_INCARNATION;
}

function toId(name: NodeName): NodeId {
  return nodeId(name) as NodeId;
}
