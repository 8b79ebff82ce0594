/** Manages the volume that holds the native library and each service's directory. It runs in a container of its own. */
import { createHash } from 'node:crypto';
import { chmodSync, mkdirSync, rmSync, watch, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { LIBRARY } from './library.ts';
import type { Message } from './messages.ts';
import { OutputReader } from './output-reader.ts';
import { STOP_FAULTS_SCRIPT, SUITE_FILES } from './suite-files.ts';

export interface MessageBatch {
  readonly messages: readonly Message[];
  readonly hasMore: boolean;
}

/** The paths in the volume. */
export const VOLUME = {
  root: '/suite',
  library: 'library.so',
  service: (name: string): string => `services/${name}`,
} as const;

/** This keeps a batch well below the size limit of an RPC message. */
const MAX_BATCH_LENGTH = 500_000;

export class SuiteVolume {
  readonly #root: string;
  readonly #readers: OutputReader[] = [];
  #seed = 0;

  constructor(root: string) {
    this.#root = root;
  }

  /** The files are writable by everyone, because the services may run as any user. */
  prepare(services: readonly string[], seed: number): void {
    this.#seed = seed;
    writeFileSync(join(this.#root, VOLUME.library), LIBRARY, { mode: 0o755 });
    for (const service of services) {
      const directory = this.#locate(service, '');
      mkdirSync(directory, { recursive: true });
      chmodSync(directory, 0o777);
      this.#write(service, SUITE_FILES.library, '');
      this.#write(service, SUITE_FILES.sdk, '');
      this.#write(service, SUITE_FILES.stopFaults, STOP_FAULTS_SCRIPT, 0o755);
      this.openStream(service);
      const reader = new OutputReader(directory, service);
      this.#readers.push(reader);
      watch(directory, (event) => event === 'rename' && reader.rotate()).unref();
    }
  }

  /** Seeds the random numbers of a command, which thus do not depend on the other commands, or those of the service. */
  openStream(service: string, command?: string): void {
    const hash = createHash('sha256').update(`${this.#seed} ${service} ${command}`);
    this.#write(service, SUITE_FILES.random(command), hash.digest().subarray(0, 8));
  }

  closeStream(service: string, command: string): void {
    rmSync(this.#locate(service, SUITE_FILES.random(command)), { force: true });
  }

  confirmHealed(service: string, request: string): void {
    this.#write(service, SUITE_FILES.healed(request), '');
  }

  /** Returns the new messages. Repetitions are dropped, except for those of a violation. */
  read(isFinal: boolean): MessageBatch {
    const messages: Message[] = [];
    const seen = new Set<string>();
    let length = 0;
    for (const reader of this.#readers)
      for (const batch of reader.read(isFinal)) {
        for (const message of batch) {
          const key = message.type === 'unreadable' ? message.type : JSON.stringify(message);
          const isViolation = message.type === 'assert' && message.outcome === 'violated';
          if (seen.has(key) && !isViolation) continue;
          seen.add(key);
          messages.push(message);
          length += key.length;
        }
        if (length > MAX_BATCH_LENGTH) return { messages, hasMore: true };
      }
    return { messages, hasMore: false };
  }

  #write(service: string, name: string, data: string | Buffer, mode = 0o666): void {
    writeFileSync(this.#locate(service, name), data);
    chmodSync(this.#locate(service, name), mode);
  }

  #locate(service: string, name: string): string {
    return join(this.#root, VOLUME.service(service), name);
  }
}
