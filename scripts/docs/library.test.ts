import { expect, test } from 'vitest';
import * as api from '../../src/api.ts';
import { executableBlocks, withFileContents } from './fenced-blocks.ts';
import { exampleFile } from './write.ts';
import { readDoc } from './paths.ts';

const page = readDoc('reference/library.md');

test('the examples match the tested files (npm run docs regenerates them)', () => {
  expect(page).toBe(withFileContents(page, exampleFile));
  expect(executableBlocks(page).filter(({ text }) => text.includes("from 'hermes'"))).toHaveLength(
    1,
  );
});

test('the page mentions every exported function', () => {
  for (const name of Object.keys(api)) expect(page).toMatch(new RegExp(`\\b${name}(\\.\\w+)?\\(`));
});
