/** The cookies of one simulated browser, which belongs to a key or to the set-up of a test. */
import { Cookie, CookieJar } from 'tough-cookie';
import { rememberCredentials } from '../../base/secrets.ts';

export class Cookies {
  readonly #ownPrefix: string | undefined;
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

  /** Returns the value of the `cookie` header. */
  read(url: string): string {
    return this.#jar.getCookieStringSync(url);
  }

  store(url: string, headers: readonly string[] = []): void {
    rememberCredentials(headers, this.#ownPrefix, 'set-cookie');
    for (const cookie of headers.flatMap((header) => Cookie.parse(header) ?? [])) {
      // The service names its public domain, which a test does not use.
      cookie.domain = null;
      this.#jar.setCookieSync(cookie, url, { ignoreError: true });
    }
  }
}
