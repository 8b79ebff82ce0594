/** The client for `s3://` and `s3s://` URLs. */
import {
  Definite,
  LoginError,
  type Mode,
  type NodeInfo,
  rememberSecrets,
  type Target,
  type UrlSettings,
  UserError,
} from '../../src/cluster/target-api.ts';
import { rethrowCertificateAlert } from '../shared/dial-tls.ts';
import { retry } from '../shared/retry.ts';
import { onAnyNode } from '../shared/run-namespace.ts';
import { Bucket, type BucketSettings, type Condition, S3Error } from './s3/bucket.ts';
import { invoke } from './s3/operations.ts';
import { LARGE_VALUE_BYTES } from '../shared/value-limit.ts';

const MANUAL =
  'https://docs.aws.amazon.com/AmazonS3/latest/userguide/Welcome.html#ConsistencyModel';
const MODE: Mode = {
  name: 'strong',
  promises: ['linearizable'],
  about: 'the strong consistency of Amazon S3',
  documented: {
    linearizable: `[Strong read-after-write consistency, and atomic updates of a single key](${MANUAL})`,
    'list-after-write': `[A new object appears in the next listing](${MANUAL})`,
  },
  caveat:
    'hermes checks what Amazon S3 guarantees, and a compatible store may guarantee less; --expect selects another check.',
};

const OPERATIONS = ['read', 'write', 'cas', 'delete', 'insert', 'list'];
const PROBE_TIMEOUT_MS = 5_000;
const NO_CONDITIONS_HINT =
  'Test the store without conditions: --workload register, --workload listing or --mix read=2,write=2,delete=1.';

export default function s3(url: UrlSettings): Target {
  return s3Client(resolveSettings(url), OPERATIONS);
}

function resolveSettings({ user, path, parameters, tls }: UrlSettings): BucketSettings {
  const [, bucket, prefix = ''] = /^(\w[\w.-]*)((?:\/[\w-][\w.-]*)*)\/?$/.exec(path) ?? [];
  if (bucket === undefined || user !== undefined || Object.keys(parameters).length > 0)
    throw new UserError(
      'an S3 URL needs a bucket, and takes neither credentials nor parameters.',
      'For example: s3://minio1:9000/bucket or s3://minio1:9000/bucket/prefix, with letters, digits, ".", "_" and "-".',
    );
  const { env } = process;
  const {
    AWS_ACCESS_KEY_ID: accessKeyId,
    AWS_SECRET_ACCESS_KEY: secretAccessKey,
    AWS_SESSION_TOKEN: sessionToken,
  } = env;
  if (!accessKeyId || !secretAccessKey)
    throw new UserError(
      'an S3 URL needs credentials.',
      'Set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; hermes reads neither profiles nor instance metadata.',
    );
  rememberSecrets({ SECRET: secretAccessKey, TOKEN: sessionToken });
  return {
    bucket,
    tls,
    prefix: prefix && `${prefix.slice(1)}/`,
    region: env['AWS_REGION'] || env['AWS_DEFAULT_REGION'] || 'us-east-1',
    credentials: { accessKeyId, secretAccessKey, ...(sessionToken && { sessionToken }) },
  };
}

function s3Client(settings: BucketSettings, operations: readonly string[]): Target {
  const withBucket = async (
    node: NodeInfo,
    use: (bucket: Bucket) => Promise<unknown>,
  ): Promise<void> => {
    const bucket = new Bucket(node, settings);
    await use(bucket)
      .catch(rethrowRefusal)
      .finally(() => bucket.close());
  };
  const list = (node: NodeInfo, signal: AbortSignal): Promise<void> =>
    withBucket(node, (bucket) => bucket.list('probe/', withProbeTimeout(signal)));
  return {
    name: 's3',
    operations: OPERATIONS,
    maxValueBytes: LARGE_VALUE_BYTES,
    usualWorkload: 'crud',
    modes: [MODE],
    forOperations: (used) => s3Client(settings, used),
    ready: list,
    setup: (nodes, signal) =>
      retry(signal, isRejection, (attempt) =>
        withBucket(nodes[attempt % nodes.length] as NodeInfo, async (bucket) => {
          const name = `probe/${attempt}`;
          const timeout = withProbeTimeout(signal);
          await bucket.put(name, '1', timeout);
          if (operations.includes('cas')) await requireConditions(bucket, name, timeout);
        }),
      ),
    settled: async (nodes, signal) => {
      await Promise.all(nodes.map((node) => list(node, signal)));
    },
    teardown: (nodes, signal) =>
      onAnyNode(nodes, (node) => withBucket(node, (bucket) => bucket.removeAll(signal))),
    async connect(node) {
      const bucket = new Bucket(node, settings);
      return {
        invoke: (op, signal) => invoke(bucket, op, signal),
        close: async () => bucket.close(),
      };
    },
  };
}

/** A store that is starting or overloaded responds with one of these statuses. */
function isRejection(error: unknown): boolean {
  return error instanceof S3Error && ![408, 429, 500, 502, 503, 504].includes(error.status);
}

function withProbeTimeout(signal: AbortSignal): AbortSignal {
  return AbortSignal.any([signal, AbortSignal.timeout(PROBE_TIMEOUT_MS)]);
}

/** Some stores accept the headers and ignore them, which would make every compare-and-set look like an anomaly. */
async function requireConditions(bucket: Bucket, name: string, signal: AbortSignal): Promise<void> {
  const expect = async (
    expected: boolean,
    key: string,
    body: string,
    condition: Condition,
  ): Promise<void> => {
    const header = 'if-match' in condition ? 'If-Match' : 'If-None-Match';
    const written = await bucket.put(key, body, signal, condition).then(
      () => true,
      (error: Error) => {
        if (error instanceof S3Error && [400, 405, 501].includes(error.status))
          throw new UserError(
            `the store does not support ${header}: ${error.message}`,
            NO_CONDITIONS_HINT,
          );
        return error instanceof Definite && error.message === 'mismatch'
          ? false
          : Promise.reject(error);
      },
    );
    if (written === expected) return;
    const what = written
      ? 'accepted a write whose condition was false'
      : 'rejected a write whose condition was true';
    throw new UserError(`the store does not enforce ${header}: it ${what}.`, NO_CONDITIONS_HINT);
  };
  const object = await bucket.get(name, signal);
  if (object === undefined) throw new Error('a read did not find the object that was just written');
  await expect(false, name, '2', { 'if-none-match': '*' });
  await expect(true, `${name}-new`, '2', { 'if-none-match': '*' });
  await expect(true, name, '2', { 'if-match': object.etag });
  await expect(false, name, '3', { 'if-match': object.etag });
}

/** Ends the run if the server refuses the credentials, the region or the bucket. */
function rethrowRefusal(error: Error): never {
  if (!(error instanceof S3Error)) return rethrowCertificateAlert(error);
  if (![301, 400, 401, 403, 404].includes(error.status)) throw error;
  throw new LoginError(
    `the store refused the request: ${error.message}`,
    error.code === 'NoSuchBucket'
      ? 'Create the bucket first; in a Compose project, use a job or --setup.'
      : 'Check the port, AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and AWS_REGION, and that the user may list, read, write and delete objects.',
  );
}
