import { copyFile, mkdir, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from 'vitest';
import { testDirectory } from '../../history/directory.case.ts';
import { checkArgument } from '../../checkers/analyze/check-argument.ts';
import { writeReportFiles } from '../check-files.ts';
import { listRunFiles, updateLinks } from './update-links.ts';
import { runLinks } from './run-links.ts';
import { besideHistory, writeCheckPage, writeReport } from './read-report.ts';

const dir = testDirectory();
beforeAll(async () => {
  for (const name of ['valid', 'read-while-invalid'])
    await copyFile(`histories/examples/${name}.jsonl`, join(dir, `${name}.jsonl`));
});

test('writes the report next to its history', () => {
  expect(besideHistory('/a/mine.jsonl.gz', 'report')).toBe('/a/mine.report.html');
  expect(besideHistory('/a/etcd.log', 'check')).toBe('/a/etcd.check.html');
});

test('checks a history that has no verdict, and writes to --out if given', async () => {
  const own = await writeReport(join(dir, 'valid.jsonl'), { store: dir, out: undefined });
  expect(own).toMatchObject({ valid: true, file: join(dir, 'valid.report.html') });
  const page = await readFile(own.file, 'utf8');
  expect(Buffer.byteLength(page)).toBe(own.bytes);
  expect(page).toContain('are linearizable');
  const out = join(dir, 'none', 'x.html');
  await expect(writeReport(join(dir, 'valid.jsonl'), { store: dir, out })).rejects.toThrow(
    /cannot be written/,
  );
});

test('check writes a page only for an invalid history', async () => {
  const check = (name: string) =>
    checkArgument(join(dir, name), { store: dir, model: undefined, request: {}, limits: LIMITS });
  const bad = await check('read-while-invalid.jsonl');
  const { page, document } = await writeReportFiles(bad);
  expect(page).toBe(join(dir, 'read-while-invalid.check.html'));
  expect(await readFile(page as string, 'utf8')).toMatch(/class="op strong[^"]* marked/);
  expect(await readFile(page as string, 'utf8')).toMatch(/succeeded<\/dt>\s*<dd>\d+ operations/);
  expect(document.files).toMatchObject({ page });
  expect(await writeCheckPage(await check('valid.jsonl'))).toBeUndefined();
  await rm(page as string);
});

test('reports a page that cannot be written without affecting the verdict', async () => {
  const bad = await checkArgument(join(dir, 'read-while-invalid.jsonl'), {
    store: dir,
    model: undefined,
    request: {},
    limits: LIMITS,
  });
  const beside = { ...bad, located: { history: join(dir, 'read-while-invalid.jsonl') } };
  await mkdir(join(dir, 'read-while-invalid.check.html', 'full'), { recursive: true });
  const { document, page } = await writeReportFiles(beside);
  expect(page).toBeUndefined();
  expect(document.notes.at(-1)).toMatch(/check\.html cannot be written: /);
  expect(document.valid).toBe(false);
  expect(await readdir(dir)).not.toContainEqual(expect.stringMatching(/\.part$/));
});

test('links the pages of a run to each other, including pages written later', async () => {
  const run = join(dir, '20261219T045732Z-2');
  await mkdir(join(run, 'shrunk'), { recursive: true });
  const report = join(run, 'report.html');
  await writeFile(report, `<main>${runLinks(['plan.json'], 'report.html').text}<p>$&</p></main>`);
  expect(await readFile(report, 'utf8')).not.toContain('shrunk');
  await writeFile(join(run, 'shrunk/diagram.svg'), '<svg/>');
  await updateLinks(run);
  const page = await readFile(report, 'utf8');
  expect(await listRunFiles(run)).toEqual(['report.html', 'shrunk/diagram.svg']);
  expect(page).toContain('<a href="shrunk/diagram.svg">shrunk run</a>');
  expect(page).toContain('<b aria-current="page">report</b>');
  expect(page).not.toContain('plan.json');
  expect(page).toMatch(/<\/nav><p>\$&<\/p><\/main>$/);
});

const LIMITS = { timeLimitS: 60, memoryMb: undefined };
