/** Polls the messages of the services, and records their assertions. */
import { setTimeout as sleep } from 'node:timers/promises';
import { redact } from '../../base/secrets.ts';
import { truncate } from '../../base/truncate.ts';
import type { ReportedAssertion } from '../../checkers/suite/suite-events.ts';
import type { Remote } from '../../cluster/control/rpc.ts';
import type { Message } from './messages.ts';
import type { SuiteLog } from './suite-log.ts';
import type { SuiteVolume } from './suite-volume.ts';

const POLL_MS = 100;
/** A script may report the same violation in a loop. */
const MAX_VIOLATIONS = 1000;
const MAX_DETAILS_LENGTH = 1000;
const MAX_LINE_LENGTH = 200;

export class Collector {
  /** The services that have reported `setup_complete`. */
  readonly ready = new Set<string>();
  /** The services in which a program did not use the library. */
  readonly withoutLibrary = new Set<string>();
  /** The services whose commands hermes is terminating. */
  readonly terminating = new Set<string>();
  /** When a program last reported an assertion or an event. */
  activeNs = 0;
  /** Heals the faults for this many seconds, and resolves once they are healed. */
  stopFaults: (seconds: number) => Promise<void> = async () => {};
  readonly #volume: Remote<SuiteVolume>;
  readonly #log: SuiteLog;
  readonly #counts = new Map<string, number>();
  #reading: Promise<void> = Promise.resolve();

  constructor(volume: Remote<SuiteVolume>, log: SuiteLog) {
    this.#volume = volume;
    this.#log = log;
  }

  async poll(stop: AbortSignal): Promise<void> {
    while (!stop.aborted) await this.flush().then(() => sleep(POLL_MS));
  }

  /** Resolves when everything that was written before the call has been recorded. It never rejects. */
  flush(isFinal = false): Promise<void> {
    this.#reading = this.#reading
      .then(() => this.#read(isFinal))
      .catch(({ message }: Error) =>
        this.#doubt('read', `The assertions of the services could not be read: ${message}.`),
      );
    return this.#reading;
  }

  async #read(isFinal: boolean): Promise<void> {
    const { messages, hasMore } = await this.#volume.read(isFinal);
    for (const message of messages) this.#take(message);
    if (hasMore) await this.#read(isFinal);
  }

  #take(message: Message): void {
    const { service } = message;
    switch (message.type) {
      case 'setup':
        return void this.ready.add(service);
      case 'local':
        return void this.withoutLibrary.add(service);
      case 'event':
        return void (this.activeNs = this.#log.nowNs());
      case 'quiet':
        return void this.stopFaults(message.seconds)
          .then(() => this.#volume.confirmHealed(service, message.request))
          // The cluster may have been stopped meanwhile.
          .catch(() => {});
      case 'unreadable':
        return this.#doubt(
          'unreadable',
          `${service} wrote a message that hermes cannot read, so an assertion may be lost. Each must be a JSON object on a line of its own, but this was: ${truncate(redact(message.line), MAX_LINE_LENGTH)}`,
        );
      case 'assert': {
        const { type: _, ...assertion } = message;
        return this.#takeAssertion({ ...assertion, message: redact(assertion.message) });
      }
    }
  }

  #takeAssertion({ details, ...assertion }: ReportedAssertion): void {
    const { message, outcome, service } = assertion;
    if (outcome !== 'unreached') this.activeNs = this.#log.nowNs();
    if (outcome === 'violated' && this.terminating.has(service))
      return this.#doubt(
        'terminating',
        `"${message}" was violated in ${service} while hermes was terminating its commands, which may have been the cause.`,
      );
    if (this.#count(`${outcome} ${message}`) > (outcome === 'violated' ? MAX_VIOLATIONS : 1))
      return;
    this.#log.record('assert', {
      ...assertion,
      ...(details !== undefined && { details: truncate(redact(details), MAX_DETAILS_LENGTH) }),
    });
  }

  #doubt(cause: string, why: string): void {
    if (this.#count(cause) === 1) this.#log.record('doubt', { reason: 'suite-incomplete', why });
  }

  #count(key: string): number {
    this.#counts.set(key, (this.#counts.get(key) ?? 0) + 1);
    return this.#counts.get(key) as number;
  }
}
