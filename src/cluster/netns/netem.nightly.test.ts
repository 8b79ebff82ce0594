/**
 * Measures the effect of link shaping on datagrams. The netem tests use this machine's kernel if it has netem, or else
 * a QEMU guest with the kernel in `HERMES_KERNEL`. The other tests always run locally.
 */
import { globSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { build } from 'vite';
import { beforeAll, describe, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { probeNetns } from './probe.ts';
import { canRunGuest, runInGuest } from './shaping-guest.case.ts';
import type { Reception, LabReport } from './shaping-lab.case.ts';
import { runTool } from './tool.ts';
import { unshareCommand } from './unshare.ts';

const { privilege, abilities } = await probeNetns();
const here = privilege !== null;
const netemHere = here && abilities.netem === true;
const emulated = !netemHere && canRunGuest();
const NETEM = ['delay', 'uniform', 'normal', 'pareto', 'reorder', 'duplicate', 'corrupt', 'rate'];
/** The guest takes several minutes if it competes for this machine's CPUs. */
const LAB_TIMEOUT_MS = 900_000;
/** The hook also builds the image, and must outlast QEMU's timeout. */
const HOOK_TIMEOUT_MS = LAB_TIMEOUT_MS + 120_000;

const LAB = fileURLToPath(new URL('./shaping-lab.case.ts', import.meta.url));
const outDir = testDirectory();

/** Compiles the lab to JavaScript, because stripping types takes each emulated process tens of seconds. */
async function compileLab(): Promise<string> {
  const output = {
    preserveModules: true,
    preserveModulesRoot: dirname(LAB),
    entryFileNames: '[name].mjs',
  };
  await build({
    configFile: false,
    logLevel: 'error',
    publicDir: false,
    build: { ssr: LAB, outDir, rolldownOptions: { output } },
  });
  return join(outDir, 'shaping-lab.case.mjs');
}

async function run(names: readonly string[], inGuest = false): Promise<LabReport> {
  const command = inGuest
    ? unshareCommand('root', ['node', await compileLab(), ...names])
    : unshareCommand(privilege ?? 'root', [process.execPath, LAB, ...names]);
  const files = globSync(join(outDir, '**'));
  const output = inGuest
    ? await runInGuest(command, outDir, { root: outDir, files, timeoutMs: LAB_TIMEOUT_MS })
    : await runTool(command, { timeoutMs: LAB_TIMEOUT_MS });
  return JSON.parse(output.trim().split('\n').at(-1) as string) as LabReport;
}

const times = ({ arrivals }: Reception): number[] => arrivals.map(({ ms }) => ms);
const fastest = (received: Reception): number => Math.min(...times(received));
const slowest = (received: Reception): number => Math.max(...times(received));
const numbers = ({ arrivals }: Reception): number =>
  new Set(arrivals.map((each) => each.number)).size;
const overtaken = ({ arrivals }: Reception): number =>
  arrivals.filter(({ number }, i) => i > 0 && number < (arrivals[i - 1]?.number ?? 0)).length;
/** Asserts that a count is the expected share of the total, within five standard deviations. */
function expectShare(count: number, of: number, share: number): void {
  const deviation = 5 * Math.sqrt(of * share * (1 - share));
  expect(count).toBeGreaterThan(of * share - deviation);
  expect(count).toBeLessThan(of * share + deviation);
}

/** Returns the results of both paths to the affected node: its own address and its proxy address. */
const affected = (report: LabReport, name: string): Reception[] => {
  const { heard: received } = report.measured[name] as NonNullable<
    (typeof report.measured)[string]
  >;
  return [received.n2, received.hub];
};
const counters = (report: LabReport, name: string): Readonly<Record<string, number>> =>
  report.measured[name]?.counters ?? {};

function expectRateAndCopies(report: LabReport): void {
  const rate = report.measured['rate']?.heard.n2 as Reception;
  const { packetsPassed, packetsDiscarded, timesThrottled } = counters(report, 'rate');
  expect(packetsPassed).toBe(rate.arrivals.length);
  expect(packetsDiscarded).toBe(rate.sent - rate.arrivals.length);
  expect(timesThrottled).toBeGreaterThan(0);
  // 80 kbit/s is 10 bytes per millisecond, after an initial burst of 3,200 bytes.
  expect(slowest(rate)).toBeGreaterThan((rate.arrivals.length * 1000 - 3200) / 10);

  const received = affected(report, 'duplicate');
  for (const each of received) expect(numbers(each)).toBe(each.sent);
  const arrived = received.reduce((sum, { arrivals }) => sum + arrivals.length, 0);
  expectShare(arrived - 160, 160, 0.5);
  const { packetsDuplicated, packetsExposed } = counters(report, 'duplicate');
  if (packetsDuplicated === undefined) expect(packetsExposed).toBe(arrived);
  else expect(packetsDuplicated).toBe(arrived - 160);
}

function expectUndone(report: LabReport): void {
  for (const received of [report.before, report.after])
    for (const each of Object.values(received)) {
      expect(each.arrivals).toHaveLength(each.sent);
      expect(fastest(each)).toBeLessThan(60);
    }
  expect(report.left.queues.trim()).toMatch(/^qdisc noqueue 0: root .*$/);
  expect(report.left.rules).not.toContain('HERMES');
}

/** Asserts that faults on n1 → n2 do not affect n1 → n3. */
function expectOthersSpared(report: LabReport): void {
  for (const [name, { heard: received }] of Object.entries(report.measured)) {
    if (name === 'rate') continue;
    expect(received.n3.arrivals, name).toHaveLength(received.n3.sent);
    // Two CPUs may occasionally swap packets, but a fault would reorder dozens.
    expect(overtaken(received.n3), name).toBeLessThan(3);
    expect(fastest(received.n3), name).toBeLessThan(60);
  }
}

const natively = here && abilities.rate === true && abilities.copies === true;
test.skipIf(!natively)('limits the rate and duplicates packets without netem', async () => {
  const report = await run(['rate', 'duplicate']);
  expectRateAndCopies(report);
  expectOthersSpared(report);
  expectUndone(report);
});

const skipNote = netemHere
  ? ''
  : emulated
    ? ', emulated'
    : ' (skipped: no sch_netem and no guest kernel)';
describe.skipIf(!netemHere && !emulated)(`netem${skipNote}`, () => {
  let report: LabReport;
  beforeAll(async () => {
    report = await run(NETEM, emulated);
  }, HOOK_TIMEOUT_MS);

  test('supports every shape', () => {
    expect(new Set(Object.values(report.can))).toEqual(new Set([true]));
  });

  test('delays packets by at least the minimum and with the requested distribution', () => {
    for (const received of ['delay', 'uniform', 'normal', 'pareto'].flatMap((name) =>
      affected(report, name),
    ))
      expect(numbers(received)).toBe(received.sent);
    for (const received of affected(report, 'delay'))
      expect(fastest(received)).toBeGreaterThanOrEqual(80);
    for (const received of affected(report, 'uniform')) {
      expect(fastest(received)).toBeGreaterThanOrEqual(80);
      expect(slowest(received)).toBeGreaterThan(120);
    }
    for (const received of affected(report, 'normal')) {
      expect(fastest(received)).toBeGreaterThanOrEqual(150 - 4 * 30);
      expect(fastest(received)).toBeLessThan(150);
      expect(slowest(received)).toBeGreaterThan(180);
    }
    for (const received of affected(report, 'pareto')) {
      expect(fastest(received)).toBeGreaterThanOrEqual(100 - (2 / 3) * 60);
      expect(fastest(received)).toBeLessThan(100);
      expect(slowest(received)).toBeGreaterThan(130);
    }
    for (const name of ['delay', 'uniform', 'normal', 'pareto'])
      expect(counters(report, name)).toEqual({ packetsDelayed: 160, packetsDiscarded: 0 });
  });

  test('reorders packets without losing any, and counts them', () => {
    const received = affected(report, 'reorder');
    for (const each of received) expect(each.arrivals).toHaveLength(each.sent);
    const { packetsReordered } = counters(report, 'reorder');
    expectShare(packetsReordered ?? 0, 160, 0.3);
    expect(received.reduce((sum, each) => sum + overtaken(each), 0)).toBeGreaterThan(10);
    const held = received.flatMap(times).filter((ms) => ms >= 60).length;
    expect(held).toBeGreaterThanOrEqual(packetsReordered ?? 0);
  });

  test('corrupts packets so that the checksum rejects them and no bad data arrives', () => {
    const received = affected(report, 'corrupt');
    const arrivals = received.flatMap((each) => each.arrivals);
    expectShare(arrivals.length, 160, 0.6);
    expect(arrivals.filter(({ intact }) => !intact)).toEqual([]);
    expect(counters(report, 'corrupt')).toEqual({ packetsExposed: 160, packetsDiscarded: 0 });
  });

  test('limits the rate and duplicates packets', () => expectRateAndCopies(report));

  test('adds up two delays on a link, and keeps one and all queued packets when the other is healed', () => {
    const { both, during, second } = report.together as NonNullable<LabReport['together']>;
    for (const received of [both, during, second])
      for (const target of [received.n2, received.hub]) expect(numbers(target)).toBe(target.sent);
    expect(fastest(both.n2)).toBeGreaterThanOrEqual(210);
    expect(slowest(during.n2)).toBeGreaterThanOrEqual(210);
    expect(fastest(second.n2)).toBeGreaterThanOrEqual(60);
    expect(fastest(second.n2)).toBeLessThan(150);
    expect(fastest(both.n3)).toBeLessThan(60);
  });

  test('applies both faults of every pair to all packets, in either order', () => {
    expect(report.pairs).toHaveLength(25);
    for (const { names, counters: both, received } of report.pairs ?? []) {
      const label = names.join(', then ');
      const count = (name: string): number => names.filter((each) => each === name).length;
      const { length } = received.arrivals;
      expect(fastest(received), label).toBeGreaterThanOrEqual(80 * count('delay'));
      if (count('corrupt') === 0) expect(numbers(received), label).toBe(received.sent);
      else if (count('duplicate') === 0)
        expectShare(length, received.sent, 0.6 ** count('corrupt'));
      expect(length > numbers(received), label).toBe(count('duplicate') > 0);
      for (const [i, name] of names.entries()) {
        const { packetsPassed, packetsExposed, packetsReordered = 0 } = both[i] ?? {};
        if (name === 'rate') expect(packetsPassed, label).toBeGreaterThanOrEqual(length);
        if (name === 'corrupt') expect(packetsExposed, label).toBeGreaterThanOrEqual(received.sent);
        if (name !== 'reorder') continue;
        expect(overtaken(received), label).toBeGreaterThan(3);
        if (count('duplicate') === 0)
          expectShare(packetsReordered, received.sent, 1 - 0.7 ** count('reorder'));
      }
    }
  });

  test('leaves other faults intact when tc rejects one', () => {
    const { said: output, other } = report.refused as NonNullable<LabReport['refused']>;
    // Older kernels accept both faults.
    if (output !== '') expect(output).toContain('cannot mix duplicating netems');
    expect(numbers(other.n2)).toBe(other.n2.sent);
    expect(fastest(other.n2)).toBeGreaterThanOrEqual(80);
    expect(fastest(other.n3)).toBeLessThan(60);
    expect(other.n3.arrivals).toHaveLength(other.n3.sent);
  });

  test('affects no other link and leaves nothing behind when healed', () => {
    expectOthersSpared(report);
    expectUndone(report);
  });
});
