import { expect, test } from 'vitest';
import { dockerfile } from './system-image.ts';

test('finds programs outside PATH in the newest matching directory', () => {
  const needs = [
    { program: 'postgres', package: 'postgresql', folders: ['/usr/lib/postgresql/*/bin'] },
    { program: 'initdb', package: 'postgresql', folders: ['/usr/lib/postgresql/*/bin'] },
  ];
  const text = dockerfile('hermes-base:1', 'postgresql', needs);
  expect(text).toMatch(/^FROM hermes-base:1\n/);
  expect(text).toContain('--no-install-recommends postgresql \\\n');
  expect(text.match(/ln -sfn "\$at" \/opt\/programs\/0/g)).toHaveLength(1);
  expect(text).toMatch(/\nENV PATH=\/opt\/programs\/0:\/usr\/local\/sbin:/);
});
