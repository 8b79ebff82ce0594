/** Formats the doctor's findings in lines of at most 80 columns. */
import { wrap } from '../../base/wrap.ts';
import type { Examination } from './examine.ts';
import type { Finding } from './finding.ts';

const COLUMNS = 80;
const NAME_COLUMNS = 16;
const HEADINGS: Readonly<Record<Finding['group'], string>> = {
  machine: 'This machine',
  clusters: 'Cluster runtimes',
  faults: 'Faults',
  hosts: 'Remote hosts',
  programs: 'Optional programs',
};

export function formatExamination(examination: Examination): string {
  const groups = Object.keys(HEADINGS) as Finding['group'][];
  const blocks = groups.map((group) => {
    const findings = examination.findings.filter((finding) => finding.group === group);
    return findings.length === 0 ? [] : [HEADINGS[group], ...findings.flatMap(formatFinding), ''];
  });
  return [...blocks.flat(), ...formatConclusion(examination)].join('\n');
}

function formatFinding(finding: Finding): string[] {
  const sign = finding.works ? '✔' : finding.needed ? '✘' : '–';
  const head = `  ${sign} ${finding.name.padEnd(NAME_COLUMNS - 1)} `;
  const indent = ' '.repeat(head.length);
  const description = wrap(finding.description, COLUMNS - head.length);
  const fix = finding.fix === undefined ? [] : wrap(finding.fix, COLUMNS - head.length - 2);
  return [
    ...description.map((text, at) => (at === 0 ? head : indent) + text),
    ...fix.map((text, at) => `${indent}${at === 0 ? '→ ' : '  '}${text}`),
  ];
}

function formatConclusion({ ready, runtimes }: Examination): string[] {
  if (!ready) return ['Clusters cannot run here until the items marked ✘ are fixed.'];
  const best = runtimes.includes('netns') ? 'netns' : runtimes[0];
  return [`Ready: hermes fuzz --runtime ${best}`];
}
