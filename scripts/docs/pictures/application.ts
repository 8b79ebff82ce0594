/** Draws where the relay is in the run of a test file, and the phases of that run. */
import { drawBox, drawLabel, drawLine, drawPicture, type Label } from './svg.ts';

const WIDTH = 880;
const MARGIN = 15;
const PHASES_Y = 252;
const PHASE_GAP = 16;

/** The blue phases act through the relay, and the amber one acts on the services. */
const PHASES: readonly (readonly [name: string, colour: string, ...lines: string[]])[] = [
  ['Preflight', '', 'of each action', 'alone'],
  ['Comparison', 'blue', 'of experiments', 'with serial runs'],
  ['Experiments', 'blue', 'checked by', 'your assertions'],
  ['Triggers', 'blue', 'of faults at each', 'recurring request'],
  ['Timed faults', 'amber', 'of whole', 'services'],
  ['Final checks', '', 'of all keys and', 'of the recovery'],
];
const PHASE_WIDTH = (WIDTH - 2 * MARGIN + PHASE_GAP) / PHASES.length - PHASE_GAP;

export function drawApplication(): string {
  const title = 'The position of the relay, and the phases of the run of a test file';
  return drawPicture({ title, width: WIDTH, height: 372 }, [
    ...drawPath(),
    ...drawFaults(),
    drawLabel({ x: MARGIN, y: PHASES_Y - 20 }, ['The phases, in order', 'bold start']),
    ...PHASES.flatMap(drawPhase),
    ...drawSpan(1, 2, 'one or two calls at a time, on fresh keys'),
    ...drawSpan(3, 4, 'under the load of all clients'),
  ]);
}

function drawPath(): string[] {
  const drawPart = (x: number, name: string, detail: string, classes = 'box'): string =>
    drawBox({ x, y: 45, width: 160, height: 56 }, listLabels(name, [detail]), classes);
  const drawArrow = (x: number, text: string): string[] => [
    drawLine({ x, y: 73 }, { x: x + 70, y: 73 }, 'directed'),
    drawLabel({ x: x + 35, y: 62 }, [text, 'small soft']),
  ];
  return [
    drawLabel({ x: MARGIN, y: 25 }, ['The path of a call', 'bold start']),
    drawPart(15, 'Clients of hermes', 'run your actions'),
    ...drawArrow(175, 'calls'),
    drawPart(245, 'Your application', 'instances and workers'),
    ...drawArrow(405, 'steps'),
    drawPart(475, 'Relay', 'decodes each step', 'box blue'),
    ...drawArrow(635, 'steps'),
    drawPart(705, 'Dependencies', 'databases and queues'),
  ];
}

function drawFaults(): string[] {
  const drawSource = (x: number, colour: string, name: string, lines: string[]): string[] => [
    drawLine({ x: x + 80, y: 131 }, { x: x + 80, y: 101 }, 'directed'),
    drawBox({ x, y: 131, width: 160, height: 68 }, listLabels(name, lines), `box ${colour}`),
  ];
  return [
    ...drawSource(245, 'amber', 'Timed faults', ['pause and kill']),
    ...drawSource(475, 'blue', 'Experiments, triggers', [
      'hold a step, reset it,',
      'or kill its sender',
    ]),
    ...drawSource(705, 'amber', 'Timed faults', ['pause, restart', 'and partition']),
  ];
}

function drawPhase([name, colour, ...lines]: (typeof PHASES)[number], index: number): string[] {
  const x = locatePhase(index);
  const area = { x, y: PHASES_Y, width: PHASE_WIDTH, height: 68 };
  const y = PHASES_Y + area.height / 2;
  return [
    drawBox(area, listLabels(`${index + 1}. ${name}`, lines), `box ${colour}`),
    ...(index === 0 ? [] : [drawLine({ x: x - PHASE_GAP, y }, { x, y }, 'directed')]),
  ];
}

/** Draws a line below the phases from `first` to `last`, with a caption. */
function drawSpan(first: number, last: number, text: string): string[] {
  const left = locatePhase(first);
  const right = locatePhase(last) + PHASE_WIDTH;
  const y = PHASES_Y + 80;
  return [
    drawLine({ x: left, y }, { x: right, y }),
    drawLabel({ x: (left + right) / 2, y: y + 15 }, [text, 'small soft']),
  ];
}

function locatePhase(index: number): number {
  return MARGIN + index * (PHASE_WIDTH + PHASE_GAP);
}

function listLabels(name: string, lines: readonly string[]): Label[] {
  return [[name, 'bold'], ...lines.map((line): Label => [line, 'small'])];
}
