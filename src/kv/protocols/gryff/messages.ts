/** Gryff's messages and log records are those of ABD and of the EPaxos core, with carstamps as timestamps. */
import { type Codec, optional, struct } from '../../codec/codecs.ts';
import {
  type AbdMessage,
  type AbdRecord,
  type Get,
  type TimestampedValue,
  abdMessageCodecs,
  abdRecordCodecs,
  formatAbdMessage,
} from '../abd/messages.ts';
import { TS, type Ts, formatTs, withRmws } from '../abd/timestamp.ts';
import {
  type CoreMessage,
  type CoreRecord,
  coreCodecs,
  formatCoreMessage,
  getAttributes,
} from '../epaxos/core/messages.ts';
import { VALUE, VERSION, messageCodec, recordCodec } from '../message-codec.ts';

export type GryffMessage = AbdMessage | CoreMessage<TimestampedValue, TimestampedValue>;
export type GryffRecord = AbdRecord | CoreRecord<TimestampedValue, TimestampedValue>;

const CARSTAMP: Codec<Ts> = {
  write(w, ts) {
    TS.write(w, ts);
    w.uint(ts.rmws ?? 0);
  },
  read: (r) => withRmws(TS.read(r), VERSION.read(r)),
};

export const VERSIONED_VALUE = struct<TimestampedValue>({ ts: CARSTAMP, value: VALUE });

const ABD = abdMessageCodecs(CARSTAMP);
const CORE = coreCodecs(VERSIONED_VALUE, VERSIONED_VALUE);
const KNOWN = optional(VERSIONED_VALUE);

const GET: Codec<Get> = {
  write(w, m) {
    ABD.GET.write(w, m);
    KNOWN.write(w, m.known);
  },
  read(r) {
    const query = ABD.GET.read(r);
    const known = KNOWN.read(r);
    return known === undefined ? query : { ...query, known };
  },
};

export const gryffMessages = messageCodec<GryffMessage>({ ...ABD, GET, ...CORE.messages });
export const gryffRecords = recordCodec<GryffRecord>({
  ...abdRecordCodecs(CARSTAMP),
  ...CORE.records,
});

export function isAbdMessage(m: GryffMessage): m is AbdMessage {
  return m.kind in ABD;
}

export function isAbdRecord(record: GryffRecord): record is AbdRecord {
  return record.kind === 'born' || record.kind === 'held';
}

export function formatGryffMessage(m: GryffMessage): string {
  if (isAbdMessage(m)) return formatAbdMessage(m);
  const attributes = getAttributes(m);
  return `${formatCoreMessage(m)}${attributes ? ` base ${formatTs(attributes.extra.ts)}` : ''}`;
}
