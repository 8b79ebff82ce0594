import { expect, test } from 'vitest';
import { readDoc } from '../paths.ts';
import { PICTURES } from './pictures.ts';

test.each(Object.entries(PICTURES))(
  '%s is up to date (npm run docs regenerates it)',
  async (path, draw) => {
    expect(readDoc(path)).toBe(await draw());
  },
);
