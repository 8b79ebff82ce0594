/** Sends signed S3 requests for the objects of one run to one node. It addresses the bucket by path, not by host name. */
import { createHash } from 'node:crypto';
import {
  Definite,
  type NodeInfo,
  type TlsSettings,
  Unavailable,
} from '../../../src/cluster/target-api.ts';
import { excerpt, HttpClient, readBody } from '../../shared/http-client.ts';
import { keyPrefix } from '../../shared/key-prefix.ts';
import { aws4 } from './signer.ts';

export interface BucketSettings {
  readonly bucket: string;
  /** The prefix that the URL adds to every key. It is empty or ends with a slash. */
  readonly prefix: string;
  readonly region: string;
  readonly credentials: { accessKeyId: string; secretAccessKey: string; sessionToken?: string };
  readonly tls: TlsSettings | undefined;
}

export type Condition = { 'if-match': string } | { 'if-none-match': '*' };

/** An error response. `code` is the name of the error in the S3 API, such as `NoSuchBucket`. */
export class S3Error extends Error {
  readonly status: number;
  readonly code: string;

  constructor(status: number, body: string) {
    const code = selectText(body, 'Code') ?? '';
    const detail = code === '' ? body : `${code}: ${selectText(body, 'Message') ?? ''}`;
    super(`HTTP ${status} ${excerpt(detail)}`.trim());
    this.status = status;
    this.code = code;
  }
}

export class Bucket {
  readonly #settings: BucketSettings;
  readonly #client: HttpClient;
  /** The prefix of all objects of the run. */
  readonly #root: string;

  constructor(node: NodeInfo, settings: BucketSettings) {
    this.#settings = settings;
    this.#client = new HttpClient(node, settings.tls);
    this.#root = `${settings.prefix}${keyPrefix(node)}/`;
  }

  /** Resolves with undefined if the object does not exist. */
  get(name: string, signal: AbortSignal): Promise<{ body: string; etag: string } | undefined> {
    return this.#send('GET', `/${this.#root}${name}`, signal).catch(ignoreMissingKey);
  }

  /** Rejects with `Definite` if the server reports that it did not write because of the condition. */
  async put(name: string, body: string, signal: AbortSignal, condition?: Condition): Promise<void> {
    await this.#send('PUT', `/${this.#root}${name}`, signal, body, condition).catch(
      (error: Error) => {
        if (condition === undefined || !(error instanceof S3Error)) throw error;
        if (error.status === 412 || error.code === 'NoSuchKey') throw new Definite('mismatch');
        throw error.code === 'ConditionalRequestConflict' ? new Definite('conflict') : error;
      },
    );
  }

  async delete(name: string, signal: AbortSignal): Promise<void> {
    await this.#send('DELETE', `/${this.#root}${name}`, signal).catch(ignoreMissingKey);
  }

  /** Returns the names of the objects in a directory, whose name must end with a slash. */
  async list(directory: string, signal: AbortSignal): Promise<string[]> {
    const prefix = this.#root + directory;
    const keys: string[] = [];
    const query = new URLSearchParams({ 'list-type': '2', prefix });
    for (;;) {
      const { body } = await this.#send('GET', `?${query.toString()}`, signal);
      // An incomplete document would look like a listing that lacks objects.
      if (!body.includes('</ListBucketResult>')) throw new Error(`no listing in ${excerpt(body)}`);
      keys.push(...selectAll(body, 'Key'));
      if (selectText(body, 'IsTruncated') !== 'true')
        return keys.map((key) => key.slice(prefix.length));
      const token = selectText(body, 'NextContinuationToken');
      if (token === undefined) throw new Error('a truncated listing has no continuation token');
      query.set('continuation-token', token.replaceAll('&amp;', '&'));
    }
  }

  /** Removes the objects of the run, with their versions if the store has any and permits listing them. */
  async removeAll(signal: AbortSignal): Promise<void> {
    const deleted = new Set<string>();
    let previous = '';
    for (let objects; (objects = await this.#listVersions(signal)).length > 0;) {
      // Naming a version needs a further permission, so the version `null` is named only if a plain deletion left it.
      // That happens if versioning is suspended.
      const items = objects.map(({ key, version }) => {
        const isPlain = version === '' || (version === 'null' && !deleted.has(key));
        return `<Object><Key>${key}</Key>${isPlain ? '' : `<VersionId>${version}</VersionId>`}</Object>`;
      });
      const request = `<Delete><Quiet>true</Quiet>${items.join('')}</Delete>`;
      if (request === previous)
        throw new Error(`the store still lists the objects in ${this.#root} after their deletion`);
      previous = request;
      const checksum = { 'content-md5': createHash('md5').update(request).digest('base64') };
      const { body } = await this.#send('POST', '?delete', signal, request, checksum);
      if (body.includes('<Error>')) throw new S3Error(200, body);
      for (const { key } of objects) deleted.add(key);
    }
  }

  /** Returns the first page of the run's objects. `version` is empty if the store lists no versions. */
  async #listVersions(signal: AbortSignal): Promise<{ key: string; version: string }[]> {
    const prefix = `prefix=${encodeURIComponent(this.#root)}`;
    const listing = await this.#send('GET', `?versions&${prefix}`, signal).catch(() =>
      this.#send('GET', `?list-type=2&${prefix}`, signal),
    );
    return selectAll(listing.body, '(?:Version|DeleteMarker|Contents)').flatMap((item) => {
      const key = selectText(item, 'Key');
      // The server's filter is not trusted, because the bucket may hold other data.
      if (key?.startsWith(this.#root) !== true) return [];
      return { key, version: selectText(item, 'VersionId') ?? '' };
    });
  }

  close(): void {
    this.#client.close();
  }

  async #send(
    method: string,
    suffix: string,
    signal: AbortSignal,
    body?: string,
    extraHeaders?: Readonly<Record<string, string>>,
  ): Promise<{ body: string; etag: string }> {
    const { bucket, region, credentials } = this.#settings;
    const type = body !== undefined && {
      'content-type': 'text/plain',
      'content-length': `${Buffer.byteLength(body)}`,
    };
    const headers = { host: this.#client.host, ...type, ...extraHeaders };
    const request = {
      method,
      path: `/${bucket}${suffix}`,
      headers,
      ...(body !== undefined && { body }),
    };
    const signed = aws4.sign({ ...request, service: 's3', region }, credentials) as typeof request;
    const response = await this.#client.send(signed, signal);
    const {
      statusCode: status = 0,
      headers: { etag = '' },
    } = response;
    const text = await readBody(response);
    if (status === 200 || status === 204) return { body: text, etag };
    // MinIO closes the connection unannounced after it rejects a write, which would leave the next one indeterminate.
    if (body !== undefined) this.close();
    const error = new S3Error(status, text);
    // Other 5xx errors, including SlowDown, may follow a write that reached some of the replicas.
    throw error.code === 'XMinioServerNotInitialized' ? new Unavailable(error.message) : error;
  }
}

/** A 404 with another code, such as that of a proxy or of a missing bucket, says nothing about the object. */
function ignoreMissingKey(error: Error): undefined {
  if (!(error instanceof S3Error && error.code === 'NoSuchKey')) throw error;
}

/** The elements that are selected have no attributes, and the keys of a run contain nothing that XML escapes. */
function selectAll(xml: string, element: string): string[] {
  return Array.from(
    xml.matchAll(new RegExp(`<(${element})>(.*?)</\\1>`, 'gs')),
    (match) => match[2] as string,
  );
}

function selectText(xml: string, element: string): string | undefined {
  return selectAll(xml, element)[0];
}
