/** Draws the phases of a run above the faults that the planner draws for each preset. */
import type { Fault } from '../../../src/nemesis/fault.ts';
import { findSequence, findWait } from '../../../src/nemesis/timing-access.ts';
import { makePlan } from '../../../src/runner/plan/make-plan.ts';
import type { PlanRequest } from '../../../src/runner/plan/plan-request.ts';
import { prepareTest } from '../../../src/extensions/extensions.ts';
import { drawBox, drawLabel, drawLine, drawPicture, type Label, type Rectangle } from './svg.ts';

const SECONDS = 8;
const MAX_SEED = 100;
const PRESETS = ['classic', 'sweep', 'combined', 'fitted'];
const COLORS: Readonly<Record<string, string>> = { partition: 'blue', pause: 'amber', kill: 'red' };

/** The horizontal extent of the workload, which is the only phase that is drawn to scale. */
const WORKLOAD = { x: 135, width: 480 };
const TOP = 84;
const LANE_HEIGHT = 52;
const BAR_HEIGHT = 18;
const CHARACTER_WIDTH = 7;
/** The last lane has three rows, because its faults overlap. */
const BOTTOM = TOP + PRESETS.length * LANE_HEIGHT + 8;

export async function drawTimeline(): Promise<string> {
  const schedules = await Promise.all(PRESETS.map(planFaults));
  const title = 'The phases of a run, and the episodes of four presets';
  return drawPicture({ title, width: 880, height: BOTTOM + 44 }, [
    ...drawPhases(),
    ...drawAxis(),
    ...schedules.flatMap((faults, i) => drawLane(PRESETS[i] ?? '', faults, i)),
    ...drawLegend(),
  ]);
}

async function planFaults(preset: string): Promise<readonly Fault[]> {
  const kinds = Object.keys(COLORS);
  const request: PlanRequest = {
    runtime: 'sim',
    protocol: 'raft',
    nodes: 3,
    timeLimitS: SECONDS,
    nemesis: [preset, ...kinds],
  };
  const { context } = await prepareTest(request);
  // The example of `fitted` must show overlap, and no fault that waits for a message, which has no planned time.
  for (let seed = 1; seed <= MAX_SEED; seed++) {
    const { faults } = makePlan(request, seed, context);
    const overlaps = new Set(faults.map(findSequence)).size > 1;
    if (preset === 'fitted' && !overlaps) continue;
    if (!faults.some((fault) => findWait(fault, 'message'))) return faults;
  }
  throw new Error(`No seed up to ${MAX_SEED} gives an example of ${preset}.`);
}

function drawPhases(): string[] {
  const end = WORKLOAD.x + WORKLOAD.width;
  const drawPhase = (x: number, width: number, ...lines: string[]): string =>
    drawBox(
      { x, y: 15, width, height: 48 },
      lines.map((line): Label => [line, 'small']),
    );
  return [
    drawPhase(15, 56, 'Start', 'nodes'),
    drawPhase(75, 56, 'Initial', 'check'),
    drawBox(
      { ...WORKLOAD, y: 15, height: 48 },
      [
        ['Workload and faults', 'bold'],
        ['clients send operations while the nemesis injects and heals faults', 'small'],
      ],
      'box green',
    ),
    drawPhase(end + 4, 54, 'Final', 'reads'),
    drawPhase(end + 62, 54, 'Final', 'write'),
    drawPhase(end + 120, 68, 'Compare', 'replicas'),
    drawPhase(end + 192, 58, 'Check', 'history'),
  ];
}

function drawAxis(): string[] {
  return Array.from({ length: SECONDS / 2 + 1 }, (_, i) => {
    const x = toX(2e9 * i);
    return [
      drawLine({ x, y: TOP - 14 }, { x, y: BOTTOM + 6 }, 'faint'),
      drawLabel({ x, y: BOTTOM + 20 }, [`${2 * i} s`, 'small soft']),
    ];
  }).flat();
}

/** Draws each fault in the first row of the lane that is free when it starts. */
function drawLane(preset: string, faults: readonly Fault[], index: number): string[] {
  const top = TOP + index * LANE_HEIGHT;
  const rowEnds: number[] = [];
  const bars = faults.map(({ kind, atNs, forNs }) => {
    const free = rowEnds.findIndex((end) => end <= atNs);
    const row = free === -1 ? rowEnds.length : free;
    rowEnds[row] = atNs + forNs;
    const width = toX(atNs + forNs) - toX(atNs);
    const area = { x: toX(atNs), y: top + row * (BAR_HEIGHT + 2), width, height: BAR_HEIGHT };
    return drawBar(area, kind);
  });
  return [drawLabel({ x: WORKLOAD.x - 12, y: top + BAR_HEIGHT / 2 }, [preset, 'end']), ...bars];
}

function drawBar(area: Rectangle, kind: string): string {
  const fits = area.width > kind.length * CHARACTER_WIDTH;
  return drawBox(area, fits ? [[kind, 'small']] : [], `box ${COLORS[kind]}`);
}

function drawLegend(): string[] {
  const x = WORKLOAD.x + WORKLOAD.width + 62;
  return Object.entries(COLORS).map(([kind, color], i) =>
    drawBox({ x, y: TOP + i * 26, width: 90, height: 20 }, [[kind, 'small']], `box ${color}`),
  );
}

function toX(ns: number): number {
  return WORKLOAD.x + (ns / 1e9 / SECONDS) * WORKLOAD.width;
}
