/** Generates certificates for tests with openssl. */
import { execFileSync } from 'node:child_process';
import { chmodSync } from 'node:fs';
import { join } from 'node:path';

/** The paths of PEM files. */
export interface Certificates {
  readonly ca: string;
  /** A certificate that `ca` signed for 127.0.0.1, localhost and db1. Both servers and clients can use it. */
  readonly cert: string;
  readonly key: string;
  /** An authority that signed nothing. */
  readonly otherCa: string;
}

export function generateCertificates(dir: string): Certificates {
  const generate = (name: string, ...options: string[]): string => {
    const request = 'req -x509 -days 2 -nodes -newkey ec -pkeyopt ec_paramgen_curve:prime256v1';
    const files = ['-subj', `/CN=${name}`, '-keyout', `${name}.key`, '-out', `${name}.pem`];
    execFileSync('openssl', [...request.split(' '), ...files, ...options], {
      cwd: dir,
      stdio: 'pipe',
    });
    return join(dir, `${name}.pem`);
  };
  const ca = generate('ca');
  const otherCa = generate('other-ca');
  const cert = generate(
    'server',
    '-CA',
    'ca.pem',
    '-CAkey',
    'ca.key',
    '-addext',
    'basicConstraints=critical,CA:FALSE',
    '-addext',
    'subjectAltName=IP:127.0.0.1,DNS:localhost,DNS:db1',
  );
  const key = join(dir, 'server.key');
  chmodSync(key, 0o600); // PostgreSQL rejects a key that other users can read.
  return { ca, cert, key, otherCa };
}
