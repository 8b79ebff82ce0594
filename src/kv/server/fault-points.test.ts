import { utf8Text } from '../../base/encodings.ts';
import { describe, expect, test } from 'vitest';
import { Clock } from '../../base/clock.ts';
import { FaultPoints } from './fault-points.ts';

describe('clock fault commands', () => {
  const setUp = () => {
    const time = { trueUs: 1_000_000 };
    const clock = new Clock(() => time.trueUs, 7);
    let changes = 0;
    const points = new FaultPoints({ clock, onClock: () => changes++, probe: async () => {} });
    const command = async (words: string): Promise<Record<string, number>> => {
      const reply = await points.execute(words.split(' '));
      if (reply.type !== 'bulk') throw new Error(JSON.stringify(reply));
      return JSON.parse(utf8Text(reply.value)) as Record<string, number>;
    };
    return { time, clock, points, command, changes: () => changes };
  };

  test('measures a clock jump and reverts it', async () => {
    const { command, clock, changes } = setUp();
    expect(await command('CLOCK OFFSET 0.5')).toMatchObject({ movedUs: 500, errorUs: 500 });
    expect(changes(), 'timers are looked at again').toBe(1);
    expect(await command('CLEAR CLOCK')).toMatchObject({ strayedUs: 500 });
    expect(clock.rate).toBe(1);
  });

  test('a drift accumulates while it is active, and the accumulated error remains', async () => {
    const { command, time, clock } = setUp();
    await command('CLOCK RATE 2000');
    time.trueUs += 500_000;
    expect(await command('CLEAR')).toMatchObject({ strayedUs: 1000, ratePpm: 0 });
    time.trueUs += 500_000;
    expect(clock.errorUs()).toBe(1000);
  });

  test('a skew moves the wall clock only', async () => {
    const { command, clock } = setUp();
    expect(await command('clock skew -60000')).toMatchObject({ movedUs: 0, skewMs: -60_000 });
    expect(await command('clear')).toMatchObject({ strayedMs: -60_000, skewMs: 0 });
    expect(clock.errorUs()).toBe(0);
  });

  test('a strobe alternates forward and back until it is cleared', async () => {
    const { command, points, time, clock } = setUp();
    expect(await command('CLOCK STROBE 3 4')).toMatchObject({ movedUs: 3000 });
    await new Promise((resolve) => setTimeout(resolve, 50));
    await command('CLEAR CLOCK');
    points.close();
    time.trueUs += 10_000;
    expect(clock.errorUs()).toBe(0);
  });

  test.each([
    'CLOCK',
    'CLOCK OFFSET',
    'CLOCK OFFSET x',
    'CLOCK RATE 900000',
    'CLOCK STROBE 1',
    'DISK',
    'DISK BURN',
    'DISK EIO',
    'DISK SLOW',
    'DISK FULL 3',
    'CLEAR ALL',
    'CLEAR CLOCK NOW',
    '',
  ])('rejects "%s" with the usage text', async (words) => {
    const { points } = setUp();
    expect(await points.execute(words.split(' '))).toMatchObject({
      type: 'error',
      message: expect.stringContaining('HERMES FAULT CLOCK OFFSET ms') as string,
    });
  });
});
