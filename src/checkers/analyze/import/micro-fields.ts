/** Accounts for the fields of micro-operations that the reader has left as their fourth element. */
import type { Value } from '../../../base/operation.ts';
import { isEmpty, isSuccessWord, roleOf } from '../../../history/conventions/field-roles.ts';
import type { History } from '../../../history/event.ts';
import { cellText } from '../../../history/import/rows/row-record.ts';
import { surveyEvents } from '../../../history/survey.ts';
import { itemsOf } from '../../../history/written.ts';
import type { Reading } from '../reading.ts';
import { listOperations } from './recorded-operations.ts';
import { adviseRoles, disregard } from './uninterpreted-fields.ts';

type Micro = readonly Value[];

/** A field is irrelevant if it repeats the key or the value, or is the same in all micro-operations of a kind that have both. */
export function accountForMicroFields(history: History, reading: Reading): History {
  const { microNames, hasLongMicro } = surveyEvents(history.events);
  if (!hasLongMicro || microNames.has('')) return history;
  const all = listOperations(history).filter(({ f }) => f === 'txn');
  const micros = all
    .flatMap(({ invoke, end }) =>
      itemsOf(end.type === 'ok' ? (end.value ?? invoke.value) : invoke.value),
    )
    .map(itemsOf);
  const cells = micros.flatMap((micro) =>
    fieldsOf(micro).map(([name, cell = null]) => ({ name: name as string, cell, micro })),
  );
  const gaps = [...Map.groupBy(cells, ({ name }) => name)].flatMap(([name, each]) => {
    const novel = each.filter(({ cell, micro }) => !micro.slice(1, 3).includes(cell));
    const lacking = novel.find(({ micro }) => micro[1] === null || micro[2] === null);
    const kinds = new Set(each.map(({ micro }) => micro[0]));
    const isConstant =
      roleOf(name) !== 'success' &&
      new Set(each.map(({ cell }) => cellText(cell))).size === 1 &&
      (isEmpty(each[0]?.cell) || each.length === micros.filter(([f]) => kinds.has(f)).length);
    const isSuccess = roleOf(name) !== undefined || name.endsWith('result');
    if (novel.every(({ cell }) => isSuccess && isSuccessWord(cell))) return [];
    const example = lacking ?? novel.find(({ cell }) => !isEmpty(cell)) ?? novel[0];
    if (example === undefined || (isConstant && lacking === undefined)) return [];
    const [f, key] = example.micro;
    const roles = key === null ? ['key', 'value'] : [f === 'r' ? 'result' : 'value', 'key'];
    // `--map` cannot select a part of a map, and the whole map would match no written value.
    const isMap = typeof itemsOf(itemsOf(example.cell)[0])[0] === 'string';
    return `the field ${name} of the micro-operation ${cellText(f)} ${adviseRoles(name, example.cell, isMap ? [] : roles, reading)}.`;
  });
  const misplaced = micros.find(
    (micro) => micro[2] === null && (micro[3] ?? null) !== null && fieldsOf(micro).length === 0,
  );
  if (misplaced !== undefined)
    gaps.push(
      `the micro-operation ${cellText(misplaced)} has a fourth element, which may be its value. Record the value as the third.`,
    );
  reading.gaps.push(...gaps);
  // Even indeterminate transactions can have an anomaly that a missing value causes, such as a repeated write.
  reading.doubts.push(...gaps);
  if (gaps.length > 0) disregard(all, all);
  const events = history.events.map((event) =>
    event.f === 'txn' && Array.isArray(event.value)
      ? { ...event, value: itemsOf(event.value).map(strip) }
      : event,
  );
  return { ...history, events };
}

function fieldsOf(micro: Micro): Micro[] {
  return itemsOf(micro[3])
    .map(itemsOf)
    .filter(([name]) => typeof name === 'string');
}

function strip(micro: Value): Value {
  const [f = null, key = null, value = null] = itemsOf(micro);
  return fieldsOf(itemsOf(micro)).length === 0 ? micro : [f, key ?? 0, value];
}
