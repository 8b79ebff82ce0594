/** The cookies of a test, each of which belongs to its set-up, to a client or to a key. */
import { Cookie, CookieJar } from 'tough-cookie';
import { rememberCredentials } from '../../base/secrets.ts';

export interface CookieStore {
  /** Returns the value of the `cookie` header. */
  read(url: string): string;
  store(url: string, headers?: readonly string[]): void;
}

export class Cookies implements CookieStore {
  readonly #ownPrefix: string | undefined;
  /** The names of the cookies that this jar has received itself, as opposed to those that it was copied with. */
  readonly #received = new Set<string>();
  #jar = new CookieJar(undefined, { rejectPublicSuffixes: false });

  /** Values that start with `ownPrefix` are the run's keys, which are not masked. */
  constructor(ownPrefix: string | undefined) {
    this.#ownPrefix = ownPrefix;
  }

  copy(): Cookies {
    const copy = new Cookies(this.#ownPrefix);
    copy.#jar = this.#jar.cloneSync() as CookieJar;
    return copy;
  }

  read(url: string): string {
    return this.#jar.getCookieStringSync(url);
  }

  store(url: string, headers: readonly string[] = []): void {
    rememberCredentials(headers, this.#ownPrefix, 'set-cookie');
    for (const cookie of headers.flatMap((header) => Cookie.parse(header) ?? [])) {
      // The service names its public domain, which a test does not use.
      cookie.domain = null;
      this.#jar.setCookieSync(cookie, url, { ignoreError: true });
      this.#received.add(cookie.key);
    }
  }

  /** Returns a key's cookies as one client uses them. Those from its `connect` stay its own, unless the key has replaced them. */
  combine(client: Cookies): CookieStore {
    const findOwner = (name = ''): Cookies =>
      client.#received.has(name) && !this.#received.has(name) ? client : this;
    return {
      read: (url) =>
        [this, client]
          .flatMap((each) =>
            each.#jar
              .getCookiesSync(url, { sort: true })
              .filter(({ key }) => findOwner(key) === each),
          )
          .map((cookie) => cookie.cookieString())
          .join('; '),
      store(url, headers = []) {
        for (const header of headers) findOwner(Cookie.parse(header)?.key).store(url, [header]);
      },
    };
  }
}
