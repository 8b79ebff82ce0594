/** Decides from its values what a column beside the operation may be: metadata, a key, a lock holder or an outcome. */
import { isIncidental, isZero, roleOf } from '../../history/formats/field-roles.ts';
import { cellText } from '../../history/formats/row-record.ts';
import { isRead } from '../../history/formats/vocabulary.ts';
import type { Reading } from './reading.ts';
import { type Operation, byName, fieldOf, rewrite, writtenValues } from './recorded-operations.ts';

/** Applies the role that the column has in this reading. Returns false if the column remains uninterpreted. */
export function interpretColumn(
  all: readonly Operation[],
  name: string,
  reading: Reading,
): boolean {
  const valueOf = (op: Operation): unknown => fieldOf(op, name);
  const isLock = all.every(({ f }) => f === 'acquire' || f === 'release');
  const isHolder = isLock && roleOf(name) === 'holder';
  const parts = [...Map.groupBy(all, valueOf).values()];
  const isRepeated = parts.length > 1 && parts.length < all.length;
  const mayBeMetadata = (): boolean =>
    all.every((op) => isIncidental(name, valueOf(op))) &&
    [...byName(all)].every(([, named]) => named.some((op) => valueOf(op) !== undefined)) &&
    !(isRepeated && mayBeFlag(all.map((op) => cellText(valueOf(op) ?? ''))));
  if (!isHolder && !mayBeMetadata()) return false;
  if (!isHolder && isRepeated && mayBeVersion(all, name))
    reading.gaps.push(
      `the field ${name} varies with the values, as a version would. Use --map version=${name} (or ifversion) if it is one, and otherwise --map ignore=${name}.`,
    );
  const isConfined = (part: readonly Operation[]): boolean => {
    const written = writtenValues(part);
    return part.every(
      ({ f, end }) => !isRead(f) || isZero(end.value) || written.has(cellText(end.value)),
    );
  };
  const isText = all.every((op) => typeof valueOf(op) === 'string');
  const mayBeKey =
    isRepeated &&
    all.every(({ invoke }) => invoke.key === undefined || (isText && !isLock)) &&
    !all.some(({ invoke }) => Array.isArray(invoke.value)) &&
    !all.every((op) => isZero(op.end.value) || valueOf(op) === op.end.value) &&
    parts.every(isConfined);
  // A word that marks only writes, none of which is ever read, may say that they were not applied.
  const read = new Set(all.flatMap(({ f, end }) => (isRead(f) ? cellText(end.value) : [])));
  const isUnread = (op: Operation): boolean =>
    op.f === 'write' && !/\d/.test(String(valueOf(op))) && !read.has(cellText(op.invoke.value));
  const unread = isRepeated ? parts.filter((part) => part.every(isUnread)).flat() : [];
  const roles = { ignore: true, key: mayBeKey, holder: isLock && isRepeated, outcome: unread[0] };
  const allowed = Object.keys(roles) as (keyof typeof roles)[];
  const answers = isHolder ? ['holder'] : allowed.filter((each) => roles[each]);
  const role = reading.choose({ id: name, answers, allowed, isUsualFirst: true });
  if (role !== 'ignore') reading.facts.add(`${name} gives the ${role}`);
  if (role === 'outcome') for (const { end } of unread) end.type = 'info';
  for (const op of all) {
    if (valueOf(op) === undefined) continue;
    const [text, { key }] = [cellText(valueOf(op)), op.invoke];
    if (role === 'key') rewrite(op, { key: key === undefined ? text : `${text}/${key}` });
    if (role === 'holder') rewrite(op, { value: `client ${text}` });
  }
  return true;
}

/** A numeric flag, a status code or a version usually starts at 0 or 1. */
function mayBeFlag(cells: readonly string[]): boolean {
  return /^[01]$/.test(cells[0] ?? '') || cells.every((cell) => /^[01yntf]?$/i.test(cell));
}

function mayBeVersion(all: readonly Operation[], name: string): boolean {
  const cells = all.map((op) => fieldOf(op, name));
  const versions = new Map<string, number>();
  const steps = all.flatMap((op, i) => {
    const data = `${op.invoke.key} ${cellText(op.end.value)}`;
    if (op.f === 'write' && op.end.type === 'ok') versions.set(data, Number(cells[i]));
    return isRead(op.f) && versions.has(data) ? Number(cells[i]) - Number(versions.get(data)) : [];
  });
  // A read repeats the version that the write produced, or increments the one that it required.
  const count = (step: number): number => steps.filter((each) => each === step).length;
  return 2 * Math.max(count(0), count(1)) >= Math.max(steps.length, 1);
}
