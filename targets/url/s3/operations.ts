/** Implements the operations with S3 objects. A register is an object that holds JSON, and a set is a directory. */
import { Definite, type Op, Unavailable, type Value } from '../../../src/cluster/target-api.ts';
import { asDefinite } from '../../shared/as-definite.ts';
import { decodeValue } from '../../shared/decode-value.ts';
import type { Bucket } from './bucket.ts';

export async function invoke(
  bucket: Bucket,
  { f, key, value }: Op,
  signal: AbortSignal,
): Promise<Value | void> {
  const name = String(key);
  // Some stores hide the contents of a directory if an object has the same name.
  const directory = `set-${key}/`;
  switch (f) {
    case 'read': {
      const object = await bucket.get(name, signal);
      return object === undefined ? null : decodeValue(object.body);
    }
    case 'write':
      return bucket.put(name, JSON.stringify(value), signal);
    case 'cas':
      return compareAndSet(bucket, name, value as readonly [Value, Value], signal);
    case 'delete':
      return bucket.delete(name, signal);
    case 'insert':
      return bucket.put(directory + JSON.stringify(value), JSON.stringify(value), signal);
    case 'list':
      return (await bucket.list(directory, signal).catch(asDefinite)).map(decodeValue);
    default:
      throw new Definite(`S3 does not support ${f}`);
  }
}

async function compareAndSet(
  bucket: Bucket,
  name: string,
  [expected, next]: readonly [Value, Value],
  signal: AbortSignal,
): Promise<void> {
  const body = JSON.stringify(next);
  if (expected === null) return bucket.put(name, body, signal, { 'if-none-match': '*' });
  const object = await bucket.get(name, signal).catch(asDefinite);
  if (object?.body !== JSON.stringify(expected)) throw new Definite('mismatch');
  // An empty header would make the write unconditional.
  if (object.etag === '') throw new Unavailable('the response has no ETag');
  await bucket.put(name, body, signal, { 'if-match': object.etag });
}
