import { expect, test } from 'vitest';
import type { HistoryEvent } from '../../history/event.ts';
import type { Handover } from '../../nemesis/fault.ts';
import { createClassifier } from '../clients/updates.ts';
import { countHandovers, HandoverWatch } from './handover-watch.ts';

const NODES = ['n1', 'n2', 'n3'];

/** Watches a handover that cuts off n1. */
function start(more: Partial<Handover> = {}, endpoints = NODES) {
  const handover: Handover = { updates: 1, awaitsRead: true, minNs: 1, holdNs: 9, ...more };
  const watch = new HandoverWatch(handover, ['n1'], endpoints);
  const observe = (type: string, f: string, node: string) => {
    const event = { process: 0, type, f, node, key: 1, value: 1 } as HistoryEvent;
    return watch.observe(event, createClassifier({})(event));
  };
  const serve = (f: string, node: string, outcome = 'ok') => {
    observe('invoke', f, node);
    return observe(outcome, f, node);
  };
  return { watch, observe, serve };
}

test('a handover needs an update and a read that the connected nodes serve', () => {
  const { watch, serve } = start();
  expect(serve('read', 'n1')).toBe(false);
  expect(serve('write', 'n2', 'info')).toBe(false);
  expect(serve('write', 'n2')).toBe(false);
  expect(watch.hasTakenOver).toBe(false);
  expect(serve('read', 'n3')).toBe(true);
  expect(watch.minNs).toBe(1);
});

test('an update that was invoked before the partition does not count', () => {
  const { observe, serve } = start();
  expect(observe('ok', 'write', 'n2')).toBe(false);
  expect(serve('read', 'n2')).toBe(false);
});

test('with data in memory, every connected node must serve first', () => {
  const { watch, serve } = start({ awaitsCopies: true });
  serve('write', 'n2');
  expect(serve('read', 'n2')).toBe(false);
  expect(watch.hasTakenOver).toBe(true);
  expect(serve('read', 'n3')).toBe(true);
});

test('it is held for a failover if the responses do not show which side has served them', () => {
  const { watch, serve } = start();
  serve('write', 'n1');
  expect(watch.minNs).toBe(9);
  expect(start({}, ['proxy']).watch.minNs).toBe(9);
});

test('only an effective partition with a takeover counts', () => {
  const counters = { takeoverMs: 400 };
  const faults = [
    { bitten: true, counters },
    { bitten: false, counters },
    { bitten: true, counters: {} },
  ];
  expect(countHandovers(faults)).toBe(1);
});
