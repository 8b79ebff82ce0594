import { beforeEach, describe, expect, test, vi } from 'vitest';
import type { Reply } from '../../cluster/wire/resp.ts';
import { ReplSession, type ReplConnection, type ReplHost } from './session.ts';
import { complete, helpText } from './commands.ts';

/** A fake cluster of three replicas that share one map. */
class Replicas implements ReplHost {
  readonly nodes = ['n1', 'n2', 'n3'];
  readonly values = new Map<string, string>();
  readonly asked: string[] = [];
  readonly printed: string[] = [];
  readonly clusterCalls: string[] = [];
  readonly down = new Set<string>();
  readonly silent = new Set<string>();
  opened = 0;
  refuses = false;

  async open(node: string): Promise<ReplConnection> {
    if (this.down.has(node)) throw new Error('ECONNREFUSED');
    this.opened += 1;
    let end = (): void => {};
    const closed = new Promise<void>((resolve) => (end = resolve));
    return { closed, close: end, request: (args) => this.#request(node, args, end) };
  }

  async #request(
    node: string,
    args: readonly (string | Uint8Array)[],
    end: () => void,
  ): Promise<Reply> {
    const words = args.map((arg) => Buffer.from(arg as string).toString());
    if (words[0] !== 'HERMES') this.asked.push(`${node} ${words.join(' ')}`);
    if (this.silent.has(node)) return new Promise(() => {});
    if (this.down.has(node)) {
      end();
      throw new Error('connection lost');
    }
    return this.#respond(words);
  }

  #respond([name = '', key = '', value = '', ...rest]: string[]): Reply {
    const old = this.values.get(key);
    const was: Reply =
      old === undefined ? { type: 'null' } : { type: 'bulk', value: Buffer.from(old) };
    if (name === 'HERMES')
      return { type: 'bulk', value: Buffer.from('{"state":"serving","epoch":4}') };
    if (this.refuses) return { type: 'error', code: 'NOTMEMBER', message: 'not in the view' };
    if (name === 'GET') return was;
    const holds = rest[0] === 'NX' ? old === undefined : rest[0] !== 'IFEQ' || rest[1] === old;
    if (holds) this.values.set(key, value);
    return rest.includes('GET') ? was : { type: 'simple', text: 'OK' };
  }

  async cluster(words: readonly string[]): Promise<void> {
    this.clusterCalls.push(words.join(' '));
  }

  out(text: string): void {
    this.printed.push(text);
  }
}

let replicas: Replicas;
let session: ReplSession;
beforeEach(() => {
  replicas = new Replicas();
  session = new ReplSession(replicas, 'n1');
});

async function output(...lines: string[]): Promise<string[]> {
  for (const line of lines) await session.execute(line);
  return replicas.printed;
}

describe('lines', () => {
  test('shortcuts, REPL commands and replica commands are equivalent', async () => {
    expect(await output('w k 1', 'r k', 'READ k', 'GET k', 'write k 2', 'r k')).toEqual([
      'OK',
      '"1"',
      '"1"',
      '"1"',
      'OK',
      '"2"',
    ]);
  });

  test('cas reports a mismatch with the actual value', async () => {
    expect(await output('c k nil 1', 'c k nil 2', 'c k 1 2', 'c k 1 3')).toEqual([
      'OK',
      '(mismatch) the value is "1"',
      'OK',
      '(mismatch) the value is "2"',
    ]);
    expect(replicas.values.get('k')).toBe('2');
  });

  test('accepts quoted values with arbitrary bytes', async () => {
    expect(await output('w k "two words"', 'r k', "w k 'é'", 'r k')).toEqual([
      'OK',
      '"two words"',
      'OK',
      '"é"',
    ]);
  });

  test('trace applies to every node', async () => {
    replicas.down.add('n3');
    await output('trace on', 'trace maybe');
    expect(replicas.printed.slice(-4)).toEqual([
      expect.stringMatching(/^n1 /),
      expect.stringMatching(/^n2 /),
      'n3 is unreachable',
      '(usage: trace on|off)',
    ]);
    expect(replicas.opened).toBe(2);
  });

  test('connect switches nodes, and quit exits', async () => {
    await output('connect n2', 'r k', 'connect n9');
    expect(replicas.asked).toEqual(['n2 GET k']);
    expect(replicas.printed.at(-1)).toBe('(unknown node n9: the nodes are n1, n2, n3)');
    expect(await session.execute('q')).toBe(false);
    expect(await session.execute('QUIT')).toBe(false);
  });

  test('passes cluster commands to hermes cluster', async () => {
    await output('partition n1 / n2 n3', 'heal', 'STATUS');
    expect(replicas.clusterCalls).toEqual(['partition n1 / n2 n3', 'heal', 'status']);
  });

  test.each([
    ['blah', '(unknown command "blah" (try help))'],
    ['partitoin n1', '(unknown command "partitoin"; did you mean partition? (try help))'],
    ['w k', '(usage: write, w KEY VALUE)'],
    ['r "k', '(unterminated quote)'],
  ])('rejects %s and shows the usage', async (line, response) => {
    expect(await output(line)).toEqual([response]);
    expect(session.hadInvalidLine).toBe(true);
    expect(replicas.asked).toEqual([]);
  });

  test('ignores blank lines and comments', async () => {
    expect(await output('', '   ', '# a remark')).toEqual([]);
    expect(session.hadInvalidLine).toBe(false);
  });

  test('shows general help and help for one command', async () => {
    const [all, one, none] = await output('?', 'help GETSET', 'help nothing');
    expect(all).toContain('Replica commands');
    expect(one).toMatch(/^GETSET/);
    expect(none).toContain('try help');
  });

  test('prints an error reply like any other reply', async () => {
    replicas.refuses = true;
    expect(await output('c k 1 2', 'w k 1')).toEqual([
      '(error) NOTMEMBER not in the view',
      '(error) NOTMEMBER not in the view',
    ]);
    expect(session.hadInvalidLine).toBe(false);
  });

  test('offers recently used keys for completion, newest first', async () => {
    await output('r a', 'w b 1', 'r a', 'ping');
    expect(session.keys).toEqual(['a', 'b']);
  });

  test('records each line and reply for --json', async () => {
    await output('w k 1', 'r k', 'blah');
    expect(session.transcript).toMatchObject([
      { node: 'n1', line: 'w k 1', reply: 'OK' },
      { node: 'n1', line: 'r k', reply: '1' },
      { node: 'n1', line: 'blah', error: expect.any(String) },
    ]);
  });
});

describe('an unreachable node', () => {
  test('sends nothing if the connection fails, and retries on the next line', async () => {
    replicas.down.add('n1');
    expect(await output('w k 1')).toEqual(['(n1 is unreachable: ECONNREFUSED)']);
    expect(await session.prompt()).toBe('n1 unreachable> ');
    replicas.down.clear();
    expect(await output('w k 1')).toHaveLength(2);
    expect(await session.prompt()).toBe('n1 view 4> ');
  });

  test('reports a lost write as indeterminate, but not a lost read', async () => {
    await output('r k');
    replicas.down.add('n1');
    await output('w k 1');
    expect(replicas.printed.at(-1)).toBe('(connection lost; the outcome is indeterminate)');
    replicas.down.clear();
    await output('r k');
    replicas.down.add('n1');
    await output('r k');
    expect(replicas.printed.at(-1)).toBe('(connection lost)');
  });

  test('times out on an unresponsive node and reconnects for the next line', async () => {
    vi.useFakeTimers();
    try {
      replicas.silent.add('n1');
      const taken = session.execute('w k 1');
      await vi.advanceTimersByTimeAsync(2_500);
      await taken;
      expect(replicas.printed).toEqual(['(no response within 2 s; the outcome is indeterminate)']);
      replicas.silent.clear();
      await session.execute('r k');
      expect(replicas.opened).toBe(2);
    } finally {
      vi.useRealTimers();
    }
  });
});

describe('completion and help', () => {
  const nodes = ['n1', 'n2', 'n3'];
  test.each([
    ['par', ['partition ']],
    ['GE', ['GET ', 'GETSET ', 'GETDEL ', 'GETRANGE ']],
    ['connect ', ['n1 ', 'n2 ', 'n3 ']],
    ['partition n1 / n', ['n1 ', 'n2 ', 'n3 ']],
    ['get g', ['greeting ']],
    ['set greeting h', []],
    ['hermes s', ['STATUS ']],
  ])('%s', (typed, expected) => {
    expect(complete(typed, nodes, ['greeting', 'k'])[0]).toEqual(expected);
  });

  test('help lists all commands, or describes one', () => {
    for (const word of ['cas, c KEY OLD NEW', 'partition n1 / n2 n3', 'INCRBY'])
      expect(helpText(undefined)).toContain(word);
    expect(helpText('getset')).toBe('GETSET  Sets a key and returns its old value.');
    expect(helpText('w')).toMatch(/^write, w KEY VALUE/);
    expect(helpText('nothing')).toBeUndefined();
    for (const line of (helpText(undefined) as string).split('\n'))
      expect(line.length).toBeLessThanOrEqual(80);
  });
});
