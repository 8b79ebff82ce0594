/** States in one sentence for each figure whether the simulated and the measured results agree with the paper. */
import { capitalize, plural } from '../../base/format.ts';
import { wrap } from '../../base/wrap.ts';
import type { BenchDocument } from '../../bench/document.ts';
import { type Evaluation, evaluate, type Outcome } from '../../bench/figures/agreement.ts';
import { type Figure, FIGURES } from '../../bench/figures/figures.ts';
import { measuredPoints, simulatedPoints } from '../../bench/figures/points.ts';
import { COLUMNS } from '../text.ts';

const VERDICTS: Readonly<Record<Outcome, string>> = {
  agrees: 'agrees with the paper',
  direction: "has the paper's ranking, but other factors",
  disagrees: 'disagrees with the paper',
  omitted: 'inconclusive',
};

const COUNTED: Readonly<Record<Outcome, string>> = {
  agrees: "matched the paper's",
  direction: 'differed only in size',
  disagrees: 'differed in direction',
  omitted: 'did not exceed the noise (omitted)',
};

/** Evaluates the sources that have results for a figure. */
export function evaluateFigure(figure: Figure, document: BenchDocument): Evaluation[] {
  return [
    evaluate(figure, 'simulated', simulatedPoints(figure, document)),
    evaluate(figure, 'measured', measuredPoints(figure, document)),
  ].filter(({ findings }) => findings.length > 0);
}

export function describeAgreement({ source, findings, outcome }: Evaluation): string {
  const counts = Object.entries(COUNTED).flatMap(([counted, text]) => {
    const { length } = findings.filter((finding) => finding.outcome === counted);
    return length === 0 ? [] : `${length} ${text}`;
  });
  const total = plural(findings.length, 'ratio');
  return `${capitalize(source)}: ${VERDICTS[outcome]}. Of ${total}, ${counts.join('; ')}.`;
}

export function agreementText(document: BenchDocument): string[] {
  if (document.simulated === undefined) return [];
  return FIGURES.flatMap((figure) => [
    `Figure ${figure.name}: ${figure.title}`,
    ...evaluateFigure(figure, document)
      .flatMap((evaluation) => wrap(describeAgreement(evaluation), COLUMNS - 2))
      .map((line) => `  ${line}`),
    '',
  ]);
}
