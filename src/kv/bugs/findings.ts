/** Lists and looks up the published anomalies of systems and the published bugs of protocols. */
import { didYouMean } from '../../base/nearest.ts';
import { UserError } from '../../base/user-error.ts';
import { wrap } from '../../base/wrap.ts';
import type { Finding, FindingVerdict } from '../../search/findings/finding.ts';
import { SYSTEM_FINDINGS } from '../../search/findings/system-findings.ts';
import { PROTOCOL_FINDINGS } from './protocol-findings.ts';

export const FINDINGS: readonly Finding[] = [...SYSTEM_FINDINGS, ...PROTOCOL_FINDINGS];

/** Returns the finding with the given name. Throws a `UserError` for an unknown name. */
export function getFinding(name: string): Finding {
  const match = FINDINGS.find((finding) => finding.name === name);
  if (match !== undefined) return match;
  const names = FINDINGS.map((finding) => finding.name);
  throw new UserError(
    `Unknown finding "${name}".`,
    `${didYouMean(name, names)}Available findings: ${names.join(', ')}.`,
  );
}

/**
 * Returns whether a run reproduced the finding. The anomaly type must match too, because several bugs of a system may
 * appear in the same run.
 */
export function isReproduced(
  { anomaly }: Finding,
  { valid, anomalies = [] }: FindingVerdict,
): boolean {
  return (
    valid === false && (anomaly === undefined || anomalies.some(({ type }) => type === anomaly))
  );
}

const WIDTH = 88;

export function formatFindings(findings: readonly Finding[]): readonly string[] {
  return findings.flatMap(
    ({ name, system, promise, seen, status, scope, source, found = 'not measured' }) => [
      name,
      ...Object.entries({
        system,
        promise,
        seen,
        ...(status && { status }),
        ...(scope?.fixedIn && { 'fixed in': scope.fixedIn.join(', ') }),
        found,
        source,
      }).flatMap(([label, text]) =>
        wrap(text, WIDTH - 12).map((line, i) => `  ${(i === 0 ? label : '').padEnd(10)}${line}`),
      ),
      '',
    ],
  );
}
