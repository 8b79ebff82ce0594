/** Builds the loads from the flags of `hermes bench`: mixes, keys, clients, rates and CPU limits. */
import { availableParallelism } from 'node:os';
import { resolve } from 'node:path';
import { UserError } from '../../base/user-error.ts';
import { READ, RMW, WRITE } from '../../bench/load/requests.ts';
import { type Mix, DEFAULT_MIX, ycsbMix } from '../../bench/mix.ts';
import { readTrace } from '../../bench/trace.ts';
import type { Load } from '../../bench/turn.ts';
import { given } from '../../base/given.ts';
import { parseNumbers, parseSeconds, splitList } from './flag-lists.ts';
import type { BenchFlags } from './flags.ts';

/**
 * Returns the CPU limit per replica. In a comparison, the replicas share two thirds of the cores and the clients get
 * the rest.
 */
export function resolveCores(
  { cpus }: BenchFlags,
  isComparison: boolean,
  nodes: number,
): number | undefined {
  if (cpus === 'none' || (cpus === undefined && !isComparison)) return undefined;
  if (cpus === undefined) return Math.floor((67 * availableParallelism()) / nodes) / 100;
  const [cores] = parseNumbers('cpus', cpus, 0.01, 1024);
  return cores;
}

/** Returns the mix of requests in a recorded trace, and the size of its largest value. */
export async function recordedMix(
  flags: BenchFlags,
  trace: string,
): Promise<{ readonly mix: Mix; readonly largest: number }> {
  const conflicting = (['writes', 'rmws', 'ycsb', 'keys', 'key-dist', 'value-size'] as const).find(
    (flag) => flags[flag] !== undefined,
  );
  if (conflicting !== undefined)
    throw new UserError(
      `--request-file cannot be combined with --${conflicting}, which the file determines.`,
      'Remove one of the two flags.',
    );
  const { kinds, names, sizes, times } = await readTrace(trace);
  if (flags.rate === 'recorded' && times === undefined)
    throw new UserError(
      `${trace} has no timestamps, or they are out of order.`,
      'Remove --rate recorded, or start each line with a time in seconds.',
    );
  const share = (kind: number): number =>
    Math.round((100 * kinds.filter((each) => each === kind).length) / kinds.length);
  const writeSizes = sizes.filter((_, i) => kinds[i] !== READ);
  const bytes = writeSizes.reduce((sum, size) => sum + size, 0);
  const mix: Mix = {
    writes: share(WRITE),
    rmws: share(RMW),
    keys: names.starts.length - 1,
    chosen: 'recorded',
    valueBytes:
      writeSizes.length === 0 ? DEFAULT_MIX.valueBytes : Math.round(bytes / writeSizes.length),
    trace: resolve(trace),
  };
  return { mix, largest: writeSizes.reduce((max, size) => Math.max(max, size), 0) };
}

export function buildLoads(
  flags: BenchFlags,
  cluster: Partial<Pick<Load, 'cores' | 'regions'>>,
  recorded?: Mix,
): readonly Load[] {
  const quick = flags.quick === true;
  const warmMs = 1000 * parseSeconds('warm-up', flags['warm-up'] ?? (quick ? '0.3' : '1'), 0);
  const measureMs = 1000 * parseSeconds('time', flags.time ?? (quick ? '1' : '3'), 0.1);
  const clients = flags.concurrency;
  return (recorded === undefined ? buildMixes(flags) : [recorded]).flatMap((mix) =>
    parseNumbers('pipeline', flags.pipeline, 1, 10_000).flatMap((depth) =>
      parseRates(flags).map((rate): Load => {
        return { mix, clients, depth, rate, cores: undefined, ...cluster, warmMs, measureMs };
      }),
    ),
  );
}

function parseRates({ rate, 'request-file': file }: BenchFlags): readonly Load['rate'][] {
  if (rate === 'recorded' && file !== undefined) return [rate];
  return rate === undefined ? [undefined] : parseNumbers('rate', rate, 1, 1e8);
}

function buildMixes(flags: BenchFlags): readonly Mix[] {
  const common = {
    ...DEFAULT_MIX,
    ...(flags.ycsb !== undefined && ycsbMix(flags.ycsb)),
    ...given({ keys: flags.keys, valueBytes: flags['value-size'] }),
  };
  const distributions =
    flags['key-dist'] === undefined ? [common.chosen] : parseDistributions(flags);
  const writes = parseNumbers('writes', flags.writes ?? String(common.writes), 0, 100);
  const rmws = parseNumbers('rmws', flags.rmws ?? String(common.rmws), 0, 100);
  return distributions.flatMap((each) =>
    writes.flatMap((write) =>
      rmws.map((rmw) => {
        if (write + rmw > 100)
          throw new UserError(
            `${write} % writes and ${rmw} % read-modify-writes add up to more than 100 %.`,
          );
        return { ...common, chosen: each, writes: write, rmws: rmw };
      }),
    ),
  );
}

function parseDistributions(flags: BenchFlags): Mix['chosen'][] {
  return splitList(flags['key-dist'] ?? '').map((text) => {
    const exponent = Number(/^zipf:(.+)$/.exec(text)?.[1] ?? (text === 'zipf' ? 0.99 : Number.NaN));
    if (text === 'uniform' || text === 'latest') return text;
    if (exponent > 0 && exponent < 10) return exponent;
    throw new UserError(`Invalid --key-dist "${text}".`, 'Expected uniform, latest or zipf:0.99.');
  });
}
