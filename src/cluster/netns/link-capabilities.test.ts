import { expect, test } from 'vitest';
import { linkCapabilities } from './link-capabilities.ts';

const NO = 'the kernel has no sch_netem';
const DIRECT = 'the link proxy is disabled';
const all = { netem: true, rate: true, copies: true } as const;

test('needs no proxy if the kernel supports everything', () => {
  expect(linkCapabilities(all, DIRECT)).toEqual({ link: true });
});

test('delays with the proxy and duplicates with iptables if netem is missing', () => {
  expect(linkCapabilities({ ...all, netem: NO }, true)).toEqual({
    link: true,
    'link:reorder': `${NO}; delays go through the link proxy`,
    'link:corrupt': `${NO}; delays go through the link proxy`,
  });
});

test('gives a reason for each unsupported shape', () => {
  expect(linkCapabilities({ ...all, netem: NO }, DIRECT)).toEqual({
    link: true,
    'link:delay': `${NO}, and ${DIRECT}`,
    'link:reorder': NO,
    'link:corrupt': NO,
  });
});

test('marks the whole kind as unsupported if no shape works', () => {
  const none = linkCapabilities({ netem: NO, rate: 'no tbf', copies: 'no tee' }, DIRECT);
  expect(none.link).toBe(`${NO}, and ${DIRECT}`);
  expect(none['link:rate']).toBe(`no tbf, and ${DIRECT}`);
  expect(none['link:duplicate']).toBe(NO);
});
