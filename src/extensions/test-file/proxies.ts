/**
 * Decides whether a proxy may have sent a request twice. By default, nginx resends an idempotent request to another
 * instance if the first one fails, even if that one had applied it. The second instance then rejects the duplicate.
 */
import type { NodeName } from '../../base/operation.ts';
import type { HttpResponse } from './test.ts';
import type { Injector } from '../../runner/run/run-extension.ts';

const RESENT_METHODS: ReadonlySet<string> = new Set(['PUT', 'DELETE']);
const PROXY_SERVER = /nginx|openresty|envoy|haproxy|caddy|traefik|kong|apache|varnish/i;

export class Proxies {
  readonly #services: readonly NodeName[];
  readonly #activeFaults = new Set<number>();
  #startedFaults = 0;

  /** `services` are the known proxies. Any other is recognized by the headers of its responses. */
  constructor(services: readonly NodeName[]) {
    this.#services = services;
  }

  /** Returns an injector whose faults this object knows of. */
  follow(injector: Injector): Injector {
    return {
      inject: (fault, done) => {
        this.#activeFaults.add(fault.id);
        this.#startedFaults += 1;
        injector.inject(fault, done);
      },
      undo: (id, done) =>
        injector.undo(id, (report) => {
          this.#activeFaults.delete(id);
          done(report);
        }),
    };
  }

  /** Call this before a request is sent. The returned function says whether its response may be that to a duplicate. */
  watch(method: string, url: URL): (response: HttpResponse) => boolean {
    const endedFaults = this.#startedFaults - this.#activeFaults.size;
    return ({ headers }) =>
      RESENT_METHODS.has(method) &&
      this.#startedFaults > endedFaults &&
      (this.#services.includes(url.hostname) ||
        headers['via'] !== undefined ||
        PROXY_SERVER.test(String(headers['server'])));
  }
}
