/** Damages a node's data files through ordinary system calls, so that it works with and without a mount. */
import { ftruncateSync, readdirSync, rmSync, statSync, writeSync } from 'node:fs';
import { join } from 'node:path';
import type { Random } from '../../../base/random.ts';
import { countDifferences } from '../fs/file-contents.ts';
import { toPattern } from '../fuse/operation-names.ts';
import type { Damage, DiskResult } from '../../../nemesis/disk-requests.ts';
import {
  type Chunk,
  CHUNK_BYTES,
  type DataFile,
  findFiles,
  isZero,
  modifyFile,
  readChunks,
} from './data-files.ts';
import type { SavedCopies, SavedCopy } from './saved-copies.ts';

const SECTOR = 512;
const NO_DAMAGE: DiskResult = { counters: { bytesDamaged: 0 } };

type FileDamage = Exclude<Damage, 'wipe'>;

/** Empties the directories. They remain, because they may be mount points. */
export function wipeDirectories(directories: readonly string[]): DiskResult {
  if (directories.length === 0) return NO_DAMAGE;
  const files = findFiles(directories, ['**']);
  const bytesDamaged = files.reduce((sum, { path }) => sum + statSync(path).size, 0);
  for (const directory of directories)
    for (const name of readdirSync(directory)) rmSync(join(directory, name), { recursive: true });
  return { counters: { bytesDamaged }, detail: 'emptied the data directory' };
}

/**
 * Damages a file of the kind whose turn it is, or else of the next kind that has a suitable one. A choice among all files
 * would nearly always hit the largest. Files are of one kind if their names differ only in counters and random words.
 */
export function damageInTurn(
  damage: FileDamage,
  files: readonly DataFile[],
  turn: number | undefined,
  copies: SavedCopies,
  random: Random,
): DiskResult {
  if (turn === undefined) return damageFile(damage, files, copies, random);
  const kinds = [...Map.groupBy(files, ({ name }) => toPattern(name)).values()];
  const index = turn % kinds.length;
  for (const kind of [...kinds.slice(index), ...kinds.slice(0, index)]) {
    const result = damageFile(damage, kind, copies, random);
    if (result !== NO_DAMAGE) return result;
  }
  return NO_DAMAGE;
}

function damageFile(
  damage: FileDamage,
  files: readonly DataFile[],
  copies: SavedCopies,
  random: Random,
): DiskResult {
  if (damage === 'stale') return restoreCopy(files, copies, random);
  const chosen = chooseByte(files, random);
  if (chosen === undefined) return NO_DAMAGE;
  const { file, offset, value } = chosen;
  if (damage === 'truncate') {
    const { size } = statSync(file.path);
    modifyFile(file, (descriptor) => ftruncateSync(descriptor, offset));
    const detail = `truncated ${file.name} at offset ${offset} of ${size}`;
    return { counters: { bytesDamaged: size - offset }, detail };
  }
  const bit = random.below(8);
  modifyFile(file, (descriptor) =>
    writeSync(descriptor, Buffer.of(value ^ (1 << bit)), 0, 1, offset),
  );
  const detail = `flipped bit ${bit} at offset ${offset} of ${file.name}`;
  return { counters: { bytesDamaged: 1 }, detail };
}

/** Chooses a nonzero byte in a random sector that holds data, because logs are often preallocated with zeros. */
function chooseByte(
  files: readonly DataFile[],
  random: Random,
): { file: DataFile; offset: number; value: number } | undefined {
  let chosen: (Chunk & { file: DataFile }) | undefined;
  let sectors = 0;
  for (const file of files)
    for (const { offset, bytes } of readChunks(file)) {
      if (isZero(bytes)) continue;
      for (let start = 0; start < bytes.length; start += SECTOR) {
        const sector = bytes.subarray(start, start + SECTOR);
        // Reservoir sampling gives each sector the same probability in one pass.
        if (!isZero(sector) && random.chance(1, ++sectors))
          chosen = { file, offset: offset + start, bytes: sector };
      }
    }
  if (chosen === undefined) return undefined;
  const [index, value] = random.pick([...chosen.bytes.entries()].filter(([, byte]) => byte !== 0));
  return { file: chosen.file, offset: chosen.offset + index, value };
}

/** Restores a file that differs from its copy. It prefers copies that hold data to empty and preallocated ones. */
function restoreCopy(files: readonly DataFile[], copies: SavedCopies, random: Random): DiskResult {
  const candidates = files.flatMap((file) => {
    const copy = copies.get(file);
    const difference = copy && compareWithCopy(file, copy);
    return copy && difference?.bytes ? [{ file, copy, ...difference }] : [];
  });
  if (candidates.length === 0) return NO_DAMAGE;
  const preferred = candidates.filter(({ copy }) => holdsData(copy));
  const { file, copy, bytes, first } = random.pick(preferred.length > 0 ? preferred : candidates);
  modifyFile(file, (descriptor) => {
    for (const chunk of readCopy(copy))
      writeSync(descriptor, chunk.bytes, 0, chunk.bytes.length, chunk.offset);
    ftruncateSync(descriptor, copy.size);
  });
  const detail = `restored an earlier copy of ${file.name}, which differs from offset ${first}`;
  return { counters: { bytesDamaged: bytes }, detail };
}

function* readCopy(copy: SavedCopy): Generator<Chunk> {
  for (let offset = 0; offset < copy.size; offset += CHUNK_BYTES)
    yield { offset, bytes: copy.read(offset) };
}

/** Returns the number of bytes that differ, and the offset of the first. */
export function compareWithCopy(file: DataFile, copy: SavedCopy): { bytes: number; first: number } {
  const { size } = statSync(file.path);
  let bytes = Math.max(0, copy.size - size);
  let first = size;
  for (const { offset, bytes: current } of readChunks(file)) {
    const old = copy.read(offset).subarray(0, current.length);
    if (current.equals(old)) continue;
    bytes += countDifferences(current, old);
    if (offset < first) first = offset + current.findIndex((byte, index) => byte !== old[index]);
  }
  return { bytes, first };
}

function holdsData(copy: SavedCopy): boolean {
  for (const { bytes } of readCopy(copy)) if (!isZero(bytes)) return true;
  return false;
}
