/** Draws the processes of a run, and where each kind of fault acts. */
import type { Requirement } from '../../../src/nemesis/kind.ts';
import { FAULT_KINDS, KINDS } from '../../../src/nemesis/kinds.ts';
import { wrap } from '../../../src/base/wrap.ts';
import { drawBox, drawLabel, drawLine, drawPicture, type Label } from './svg.ts';

type Site = 'process' | 'machine' | 'links' | 'membership';

/** Where the faults with each requirement act. A test file's own faults can act anywhere. */
const SITES: Readonly<Record<Requirement, Site | undefined>> = {
  program: 'process',
  shutdown: 'process',
  upgrades: 'process',
  faultPoints: 'machine',
  mountedDisks: 'machine',
  dataFiles: 'machine',
  cut: 'links',
  reset: 'links',
  loss: 'links',
  link: 'links',
  messages: 'links',
  members: 'membership',
  controllers: 'membership',
  testFile: undefined,
};

export function drawProcesses(): string {
  const title = 'The processes of a run, and where each kind of fault acts';
  return drawPicture({ title, width: 880, height: 440 }, [
    ...drawCommand(),
    ...drawSupervisor(),
    ...drawSystem(),
    drawLine({ x: 210, y: 222 }, { x: 340, y: 222 }, 'directed'),
    drawLabel({ x: 268, y: 211 }, ['requests', 'small soft']),
  ]);
}

function drawCommand(): string[] {
  const steps = [
    ['Workload', 'generates operations'],
    ['Clients', 'send them to the nodes'],
    ['History', 'records each outcome'],
    ['Check', 'returns the verdict'],
  ] as const;
  return [
    drawBox({ x: 15, y: 15, width: 210, height: 410 }, [], 'frame'),
    drawLabel({ x: 120, y: 32 }, ['The hermes command', 'bold']),
    drawStep(50, 'Nemesis', 'schedules the faults'),
    ...steps.map(([name, task], i) => drawStep(124 + i * 74, name, task)),
    ...[172, 246, 320].map((y) => drawLine({ x: 120, y }, { x: 120, y: y + 26 }, 'directed')),
  ];
}

function drawStep(y: number, name: string, task: string): string {
  return drawBox({ x: 30, y, width: 180, height: 48 }, [
    [name, 'bold'],
    [task, 'small'],
  ]);
}

function drawSupervisor(): string[] {
  return [
    drawLine({ x: 210, y: 74 }, { x: 310, y: 74 }, 'directed'),
    drawLabel({ x: 268, y: 63 }, ['faults', 'small soft']),
    drawBox({ x: 310, y: 50, width: 555, height: 48 }, [
      ['Supervisor process', 'bold'],
      ['starts the nodes, injects and heals faults, and cleans up if the command dies', 'small'],
    ]),
    drawLine({ x: 587, y: 98 }, { x: 587, y: 124 }, 'directed'),
  ];
}

function drawSystem(): string[] {
  const links = listFaults('links', 10);
  const membership = listFaults('membership', 60);
  return [
    drawBox({ x: 310, y: 124, width: 555, height: 301 }, [], 'frame'),
    drawLabel({ x: 587, y: 141 }, ['The system, in a runtime', 'bold']),
    ...drawNode(328, 'Node n1'),
    ...drawNode(672, 'Nodes n2, n3, …'),
    drawLine({ x: 491, y: 222 }, { x: 684, y: 222 }),
    drawBox({ x: 532, y: 188, width: 110, height: 124 }, [['Links', 'bold'], ...links]),
    drawBox({ x: 328, y: 362, width: 519, height: 48 }, [['Membership', 'bold'], ...membership]),
  ];
}

function drawNode(x: number, name: string): string[] {
  const part = { x: x + 12, width: 151, height: 68 };
  return [
    drawBox({ x, y: 158, width: 175, height: 190 }, [], 'frame'),
    drawLabel({ x: x + 87, y: 173 }, [name]),
    drawBox({ ...part, y: 188 }, [['Process', 'bold'], ...listFaults('process', 18)]),
    drawBox({ ...part, y: 268 }, [['Clock and disk', 'bold'], ...listFaults('machine', 16)]),
  ];
}

/** Returns the kinds of faults that act on a site, in lines of at most `columns` characters. */
function listFaults(site: Site, columns: number): Label[] {
  const kinds = FAULT_KINDS.filter((kind) => SITES[KINDS[kind].needs] === site);
  return wrap(kinds.join(', '), columns + 1).map((line) => [line, 'fault']);
}
