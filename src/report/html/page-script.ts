/**
 * Assembles the script of the report pages, which also work without it. Its parts are JavaScript without imports, so
 * that they need no build. The build replaces this module with its value.
 */
import { readFileSync } from 'node:fs';

const PARTS = ['figures', 'stepper', 'log-filter', 'zoom'];

/** Each part gets a block, so that its names stay private. */
function readPart(name: string): string {
  const source = readFileSync(new URL(`browser/${name}.js`, import.meta.url), 'utf8');
  // Browsers normalize line endings before they hash a script for the content security policy.
  return `{\n${source.replaceAll('\r\n', '\n')}}\n`;
}

/** The source of the report pages' script. */
export const PAGE_SCRIPT = `'use strict';\n${PARTS.map(readPart).join('')}`;
