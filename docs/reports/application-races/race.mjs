/** The HTTP client and the experiment that the scripts in this directory share. See ../application-races.md. */
const ATTEMPTS = 20;

export const address = process.argv[2];
if (!URL.canParse(address)) {
  process.stderr.write(
    'Expected the URL of a disposable instance, such as http://localhost:3000.\n',
  );
  process.exit(2);
}

/** Returns a function that sends JSON, and throws unless the status is 2xx. */
export function createClient(prefix, headers = {}) {
  return async (method, path, body) => {
    const response = await fetch(new URL(prefix + path, address), {
      method,
      headers: { 'content-type': 'application/json', ...headers },
      body: JSON.stringify(body),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: HTTP ${response.status} ${text}`);
    return text === '' ? null : JSON.parse(text);
  };
}

export function createName() {
  return `race-${crypto.randomUUID().slice(0, 8)}`;
}

/** Prints how often two calls cause the anomaly when they are serial, which is the control, and when they are concurrent. */
export async function race(anomaly, experiment) {
  process.stdout.write(`${anomaly}\n`);
  process.stdout.write(
    `  serial: ${await countAnomalies(experiment, runSerially)} of ${ATTEMPTS}\n`,
  );
  process.stdout.write(
    `  concurrent: ${await countAnomalies(experiment, runConcurrently)} of ${ATTEMPTS}\n`,
  );
}

async function countAnomalies({ prepare, calls, isAnomalous }, run) {
  let count = 0;
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const prepared = await prepare(createName());
    const results = await run(attempt % 2 === 0 ? calls : calls.toReversed(), prepared);
    const errors = results.flatMap(({ reason }) => reason ?? []);
    if (errors.length === calls.length) throw errors[0];
    // An application that rejects one of the calls has handled the conflict.
    if (errors.length === 0 && (await isAnomalous(prepared))) count++;
  }
  return count;
}

function runConcurrently(calls, prepared) {
  return Promise.allSettled(calls.map((call) => call(prepared)));
}

async function runSerially(calls, prepared) {
  const results = [];
  for (const call of calls) results.push(...(await Promise.allSettled([call(prepared)])));
  return results;
}
