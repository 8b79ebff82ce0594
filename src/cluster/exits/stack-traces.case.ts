/** The output of real programs in several languages. */
import type { Severity } from './classify-exit.ts';

interface Sample {
  readonly name: string;
  readonly severity: Severity;
  /** A part of the line that names the uncaught error, if there is one. */
  readonly error?: string;
  readonly code: number;
  readonly log: string;
}

export const STACK_TRACES: readonly Sample[] = [
  {
    name: 'Node: a TypeError',
    severity: 'bug',
    error: 'TypeError: Cannot read',
    code: 1,
    log: `/app/app.cjs:1
setTimeout(() => undefined.members);
                           ^

TypeError: Cannot read properties of undefined (reading 'members')
    at Timeout._onTimeout (/app/app.cjs:1:28)
    at listOnTimeout (node:internal/timers:685:17)
    at process.processTimers (node:internal/timers:618:7)

Node.js v24.21.0`,
  },
  {
    name: 'Node: a rejection with a ReferenceError',
    severity: 'bug',
    error: 'ReferenceError: membrs',
    code: 1,
    log: `/app/app.cjs:1
setTimeout(async () => membrs);
                       ^

ReferenceError: membrs is not defined
    at Timeout._onTimeout (/app/app.cjs:1:24)
    at listOnTimeout (node:internal/timers:685:17)
    at process.processTimers (node:internal/timers:618:7)

Node.js v24.21.0`,
  },
  {
    name: 'Node: a TypeError under npm',
    severity: 'bug',
    error: 'TypeError: Cannot read',
    code: 1,
    log: `
> start
> node app.cjs

/app/app.cjs:1
setTimeout(() => undefined.members);
                           ^

TypeError: Cannot read properties of undefined (reading 'members')
    at Timeout._onTimeout (/app/app.cjs:1:28)
    at listOnTimeout (node:internal/timers:685:17)
    at process.processTimers (node:internal/timers:618:7)

Node.js v24.21.0`,
  },
  {
    name: 'Node: a failed fetch',
    severity: 'exception',
    error: 'TypeError: fetch failed',
    code: 1,
    log: `node:internal/process/promises:394
    triggerUncaughtException(err, true /* fromPromise */);
    ^

[TypeError: fetch failed] {
  [cause]: Error: connect ECONNREFUSED 127.0.0.1:44721
      at TCPConnectWrap.afterConnect [as oncomplete] (node:net:2021:16) {
    errno: -111,
    code: 'ECONNREFUSED',
    syscall: 'connect',
    address: '127.0.0.1',
    port: 44721
  }
}

Node.js v24.21.0`,
  },
  {
    name: 'Node: an error event',
    severity: 'exception',
    error: 'Error: connect ENOENT',
    code: 1,
    log: `node:events:505
    throw er; // Unhandled 'error' event
    ^

Error: connect ENOENT ./db.sock
    at PipeConnectWrap.afterConnect [as oncomplete] (node:net:2021:16)
Emitted 'error' event on Socket instance at:
    at emitErrorNT (node:internal/streams/destroy:170:8)
    at emitErrorCloseNT (node:internal/streams/destroy:129:3)
    at process.processTicksAndRejections (node:internal/process/task_queues:90:21) {
  errno: -2,
  code: 'ENOENT',
  syscall: 'connect',
  address: './db.sock'
}

Node.js v24.21.0`,
  },
  {
    name: 'Node: a logged TypeError',
    severity: 'error',
    code: 1,
    log: `TypeError: Cannot read properties of undefined (reading 'members')
    at Timeout._onTimeout (/app/app.cjs:1:36)
    at listOnTimeout (node:internal/timers:685:17)
    at process.processTimers (node:internal/timers:618:7)`,
  },
  {
    name: 'Node: a logged AssertionError',
    severity: 'error',
    code: 1,
    log: `AssertionError [ERR_ASSERTION]: no lease
    at Timeout._onTimeout (/app/app.cjs:1:44)
    at listOnTimeout (node:internal/timers:685:17)
    at process.processTimers (node:internal/timers:618:7) {
  generatedMessage: false,
  code: 'ERR_ASSERTION',
  actual: undefined,
  expected: undefined,
  operator: 'fail',
  diff: 'simple'
}`,
  },
  {
    name: 'Python: an IndexError',
    severity: 'bug',
    error: 'IndexError: list',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/app.py", line 3, in <module>
    pick([])
  File "/app/app.py", line 2, in pick
    return members[1]
           ~~~~~~~^^^
IndexError: list index out of range`,
  },
  {
    name: 'Python: an AttributeError of a module',
    severity: 'bug',
    error: 'AttributeError: ',
    code: 1,
    log: `Traceback (most recent call last):
  File "<frozen runpy>", line 198, in _run_module_as_main
  File "<frozen runpy>", line 88, in _run_code
  File "/app/app.py", line 1, in <module>
    None.members
AttributeError: 'NoneType' object has no attribute 'members'`,
  },
  {
    name: 'Python: a KeyError in a handler',
    severity: 'bug',
    error: 'KeyError: ',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/app.py", line 2, in <module>
    raise ConnectionResetError(104, 'reset')
ConnectionResetError: [Errno 104] reset

During handling of the above exception, another exception occurred:

Traceback (most recent call last):
  File "/app/app.py", line 4, in <module>
    {}['retry']
    ~~^^^^^^^^^
KeyError: 'retry'`,
  },
  {
    name: 'Python: a network error',
    severity: 'exception',
    error: 'FileNotFoundError',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/app.py", line 2, in <module>
    socket.socket(socket.AF_UNIX).connect('db.sock')
FileNotFoundError: [Errno 2] No such file or directory`,
  },
  {
    name: 'Python: a logged IndexError',
    severity: 'error',
    code: 1,
    log: `ERROR:root:request failed
Traceback (most recent call last):
  File "/app/app.py", line 4, in serve
    [][1]
    ~~^^^
IndexError: list index out of range`,
  },
  {
    name: 'Python: an IndexError that a script may have survived',
    severity: 'error',
    error: 'IndexError',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/app.py", line 3, in <module>
    [][1]
    ~~^^^
IndexError: list index out of range
removed from the cluster`,
  },
  {
    name: 'Python: an IndexError that a script logs last',
    severity: 'error',
    error: 'IndexError',
    code: 1,
    log: `ERROR:root:giving up
Traceback (most recent call last):
  File "/app/app.py", line 3, in <module>
    [][1]
    ~~^^^
IndexError: list index out of range`,
  },
  {
    name: 'Java: a NullPointerException',
    severity: 'bug',
    error: 'java.lang.NullPointerException',
    code: 1,
    log: `Exception in thread "main" java.lang.NullPointerException: Cannot invoke "String.length()" because "<parameter1>" is null
	at App.run(App.java:3)
	at App.main(App.java:5)`,
  },
  {
    name: 'Java: a wrapped one',
    severity: 'bug',
    error: 'Caused by: java.lang.ArrayIndexOutOfBounds',
    code: 1,
    log: `Exception in thread "main" java.lang.RuntimeException: apply failed
	at App.run(App.java:3)
	at App.main(App.java:5)
Caused by: java.lang.ArrayIndexOutOfBoundsException: Index 1 out of bounds for length 0
	... 2 more`,
  },
  {
    name: 'Java: an IOException',
    severity: 'exception',
    error: 'java.io.IOException',
    code: 1,
    log: `Exception in thread "main" java.io.IOException: Connection reset
	at App.run(App.java:3)
	at App.main(App.java:5)`,
  },
  {
    name: 'Java: a logged NullPointerException',
    severity: 'error',
    code: 1,
    log: `java.lang.NullPointerException: Cannot invoke "String.length()" because "<parameter1>" is null
	at App.run(App.java:3)
	at App.main(App.java:5)`,
  },
  {
    name: 'Java: an exception of a thread that the JVM survives',
    severity: 'error',
    code: 1,
    log: `Exception in thread "Thread-0" java.lang.NullPointerException: Cannot invoke "String.length()" because "<parameter1>" is null
	at App.lambda$run$0(App.java:3)
	at java.base/java.lang.Thread.run(Thread.java:840)
removed`,
  },
  {
    name: 'Go: an index out of range',
    severity: 'bug',
    error: 'panic: runtime error: index',
    code: 2,
    log: `panic: runtime error: index out of range [1] with length 0

goroutine 1 [running]:
main.main()
	./main.go:8 +0x10`,
  },
  {
    name: 'Go: a nil pointer',
    severity: 'bug',
    error: 'panic: runtime error: invalid memory',
    code: 2,
    log: `panic: runtime error: invalid memory address or nil pointer dereference
[signal SIGSEGV: segmentation violation code=0x1 addr=0x0 pc=0x492d82]

goroutine 1 [running]:
main.main()
	./main.go:8 +0x2`,
  },
  {
    name: 'Go: another panic',
    severity: 'fatal',
    error: 'panic: lost the log',
    code: 2,
    log: `panic: lost the log

goroutine 1 [running]:
main.main()
	./main.go:7 +0x25`,
  },
  {
    name: 'Go: a recovered panic',
    severity: 'error',
    code: 1,
    log: `15:40:57 panic: runtime error: invalid memory address or nil pointer dereference
goroutine 1 [running]:
runtime/debug.Stack()
	runtime/debug/stack.go:26 +0x5e
main.main.func1()
	./main.go:8 +0x25
panic({0x4b88c0?, 0x58e2c0?})
	runtime/panic.go:860 +0x13a
main.main()
	./main.go:10 +0x3e`,
  },
  {
    name: 'Node: a variable whose name begins with "network"',
    severity: 'bug',
    error: 'TypeError: networkClient',
    code: 1,
    log: `file:///app/netname.mjs:1
const networkClient={};networkClient.close()
                                     ^

TypeError: networkClient.close is not a function
    at file:///app/netname.mjs:1:38
    at ModuleJob.run (node:internal/modules/esm/module_job:561:25)
    at async node:internal/modules/esm/loader:647:26
    at async asyncRunEntryPointWithESMLoader (node:internal/modules/run_main:101:5)

Node.js v24.21.0`,
  },
  {
    name: 'Node: an assertion with a diff',
    severity: 'suspect',
    error: 'AssertionError',
    code: 1,
    log: `node:internal/modules/run_main:107
    triggerUncaughtException(
    ^

AssertionError [ERR_ASSERTION]: Expected values to be strictly equal:
+ actual - expected

+ 'the leader of this term is n1'
- 'the leader of this term is n2'
                               ^

    at file:///app/asrt2.mjs:1:27
    at ModuleJob.run (node:internal/modules/esm/module_job:561:25)
    at async node:internal/modules/esm/loader:647:26
    at async asyncRunEntryPointWithESMLoader (node:internal/modules/run_main:101:5) {
  generatedMessage: true,
  code: 'ERR_ASSERTION',
  actual: 'the leader of this term is n1',
  expected: 'the leader of this term is n2',
  operator: 'strictEqual',
  diff: 'simple'
}

Node.js v24.21.0`,
  },
  {
    name: 'Python: a TypeError before the output of an exit handler',
    severity: 'error',
    error: 'TypeError',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/pyatexit.py", line 3, in <module>
    None['a']
    ~~~~^^^^^
TypeError: 'NoneType' object is not subscriptable
bye`,
  },
  {
    name: 'Python: a TypeError before a warning of the interpreter',
    severity: 'bug',
    error: 'TypeError',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/pynever.py", line 5, in <module>
    m()
  File "/app/pynever.py", line 4, in m
    None['a']
    ~~~~^^^^^
TypeError: 'NoneType' object is not subscriptable
sys:1: RuntimeWarning: coroutine 'w' was never awaited`,
  },
  {
    name: 'Python: a TypeError in a task group',
    severity: 'bug',
    error: 'TypeError',
    code: 1,
    log: `  + Exception Group Traceback (most recent call last):
  |   File "/app/pygroup.py", line 5, in <module>
  |     asyncio.run(m())
  |   File "/usr/lib/python3.11/asyncio/runners.py", line 190, in run
  |     return runner.run(main)
  |            ^^^^^^^^^^^^^^^^
  |   File "/usr/lib/python3.11/asyncio/runners.py", line 118, in run
  |     return self._loop.run_until_complete(task)
  |            ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
  |   File "/usr/lib/python3.11/asyncio/base_events.py", line 653, in run_until_complete
  |     return future.result()
  |            ^^^^^^^^^^^^^^^
  |   File "/app/pygroup.py", line 4, in m
  |     async with asyncio.TaskGroup() as g: g.create_task(w())
  |   File "/usr/lib/python3.11/asyncio/taskgroups.py", line 133, in __aexit__
  |     raise me from None
  | ExceptionGroup: unhandled errors in a TaskGroup (1 sub-exception)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/app/pygroup.py", line 2, in w
    |     async def w(): None['a']
    |                    ~~~~^^^^^
    | TypeError: 'NoneType' object is not subscriptable
    +------------------------------------`,
  },
  {
    name: 'Python: a message of two lines',
    severity: 'exception',
    error: 'RuntimeError',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/pymulti.py", line 1, in <module>
    raise RuntimeError('a\\nb')
RuntimeError: a
b`,
  },
  {
    name: 'Java: the end of a connection',
    severity: 'exception',
    error: 'No line found',
    code: 1,
    log: `Exception in thread "main" java.util.NoSuchElementException: No line found
	at java.base/java.util.Scanner.nextLine(Scanner.java:1651)
	at A.main(A.java:7)`,
  },
  {
    name: 'Ruby: a NoMethodError',
    severity: 'bug',
    error: 'NoMethodError',
    code: 1,
    log: `x.rb:1:in '<main>': undefined method 'foo' for nil (NoMethodError)

nil.foo
   ^^^^`,
  },
  {
    name: 'PHP: a call on null',
    severity: 'bug',
    error: 'Uncaught Error',
    code: 255,
    log: `
Fatal error: Uncaught Error: Call to a member function foo() on null in /app/x.php:1
Stack trace:
#0 {main}
  thrown in /app/x.php on line 1`,
  },
  {
    name: 'Python: a TypeError before a warning of version 3.13',
    severity: 'bug',
    error: 'TypeError',
    code: 1,
    log: `Traceback (most recent call last):
  File "/app/t.py", line 18, in <module>
    if m == 'never': never()
                     ~~~~~^^
  File "/app/t.py", line 16, in never
    None['a']
    ~~~~^^^^^
TypeError: 'NoneType' object is not subscriptable
<sys>:0: RuntimeWarning: coroutine 'w' was never awaited`,
  },
  {
    name: 'Python: a TypeError before another member of its group',
    severity: 'bug',
    error: 'TypeError',
    code: 1,
    log: `  + Exception Group Traceback (most recent call last):
  |   File "/app/t.py", line 19, in <module>
  |     if m == 'group': asyncio.run(group(bad, reset))
  |                      ~~~~~~~~~~~^^^^^^^^^^^^^^^^^^^
  |   File "/usr/lib/python3.13/asyncio/runners.py", line 196, in run
  |     return runner.run(main)
  |            ~~~~~~~~~~^^^^^^
  |   File "/usr/lib/python3.13/asyncio/runners.py", line 119, in run
  |     return self._loop.run_until_complete(task)
  |            ~~~~~~~~~~~~~~~~~~~~~~~~~~~~~^^^^^^
  |   File "/usr/lib/python3.13/asyncio/base_events.py", line 726, in run_until_complete
  |     return future.result()
  |            ~~~~~~~~~~~~~^^
  |   File "/app/t.py", line 12, in group
  |     async with asyncio.TaskGroup() as g:
  |                ~~~~~~~~~~~~~~~~~^^
  |   File "/usr/lib/python3.13/asyncio/taskgroups.py", line 71, in __aexit__
  |     return await self._aexit(et, exc)
  |            ^^^^^^^^^^^^^^^^^^^^^^^^^^
  |   File "/usr/lib/python3.13/asyncio/taskgroups.py", line 173, in _aexit
  |     raise BaseExceptionGroup(
  |     ...<2 lines>...
  |     ) from None
  | ExceptionGroup: unhandled errors in a TaskGroup (2 sub-exceptions)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/app/t.py", line 6, in bad
    |     async def bad(): None['a']
    |                      ~~~~^^^^^
    | TypeError: 'NoneType' object is not subscriptable
    +---------------- 2 ----------------
    | Traceback (most recent call last):
    |   File "/app/t.py", line 7, in reset
    |     async def reset(): raise ConnectionResetError(104, 'reset')
    |                        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    | ConnectionResetError: [Errno 104] reset
    +------------------------------------`,
  },
  {
    name: 'Python: a handled KeyError in a task group',
    severity: 'exception',
    error: 'ConnectionResetError',
    code: 1,
    log: `  + Exception Group Traceback (most recent call last):
  |   File "/app/t.py", line 20, in <module>
  |     if m == 'group2': asyncio.run(group(miss, reset))
  |                       ~~~~~~~~~~~^^^^^^^^^^^^^^^^^^^^
  |   File "/usr/lib/python3.13/asyncio/runners.py", line 196, in run
  |     return runner.run(main)
  |            ~~~~~~~~~~^^^^^^
  |   File "/usr/lib/python3.13/asyncio/runners.py", line 119, in run
  |     return self._loop.run_until_complete(task)
  |            ~~~~~~~~~~~~~~~~~~~~~~~~~~~~~^^^^^^
  |   File "/usr/lib/python3.13/asyncio/base_events.py", line 726, in run_until_complete
  |     return future.result()
  |            ~~~~~~~~~~~~~^^
  |   File "/app/t.py", line 12, in group
  |     async with asyncio.TaskGroup() as g:
  |                ~~~~~~~~~~~~~~~~~^^
  |   File "/usr/lib/python3.13/asyncio/taskgroups.py", line 71, in __aexit__
  |     return await self._aexit(et, exc)
  |            ^^^^^^^^^^^^^^^^^^^^^^^^^^
  |   File "/usr/lib/python3.13/asyncio/taskgroups.py", line 173, in _aexit
  |     raise BaseExceptionGroup(
  |     ...<2 lines>...
  |     ) from None
  | ExceptionGroup: unhandled errors in a TaskGroup (2 sub-exceptions)
  +-+---------------- 1 ----------------
    | Traceback (most recent call last):
    |   File "/app/t.py", line 9, in miss
    |     try: {}['k']
    |          ~~^^^^^
    | KeyError: 'k'
    |
    | During handling of the above exception, another exception occurred:
    |
    | Traceback (most recent call last):
    |   File "/app/t.py", line 10, in miss
    |     except KeyError: raise ConnectionResetError(104, 'reset')
    |                      ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    | ConnectionResetError: [Errno 104] reset
    +---------------- 2 ----------------
    | Traceback (most recent call last):
    |   File "/app/t.py", line 7, in reset
    |     async def reset(): raise ConnectionResetError(104, 'reset')
    |                        ^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^^
    | ConnectionResetError: [Errno 104] reset
    +------------------------------------`,
  },
  {
    name: 'Node: an assertion on a code',
    severity: 'suspect',
    error: 'AssertionError',
    code: 1,
    log: `node:assert:152
  throw new AssertionError(obj);
  ^

AssertionError [ERR_ASSERTION]: Expected values to be strictly deep-equal:
+ actual - expected

  {
+   code: 'expired'
-   code: 'ok'
  }

    at [eval]:1:19
    at runScriptInThisContext (node:internal/vm:219:10)
    at node:internal/process/execution:451:12
    at [eval]-wrapper:6:24
    at runScriptInContext (node:internal/process/execution:449:60)
    at evalFunction (node:internal/process/execution:283:30)
    at evalTypeScript (node:internal/process/execution:295:3)
    at node:internal/main/eval_string:71:3 {
  generatedMessage: true,
  code: 'ERR_ASSERTION',
  actual: { code: 'expired' },
  expected: { code: 'ok' },
  operator: 'deepStrictEqual',
  diff: 'simple'
}

Node.js v24.21.0`,
  },
  {
    name: 'Node: a TypeError that is logged as JSON',
    severity: 'error',
    code: 1,
    log: `{"level":60,"stack":"TypeError: Cannot read properties of null (reading 'a')\\n    at [eval]:1:10\\n    at runScriptInThisContext (node:internal/vm:219:10)\\n    at node:internal/process/execution:451:12\\n    at [eval]-wrapper:6:24\\n    at runScriptInContext (node:internal/process/execution:449:60)\\n    at evalFunction (node:internal/process/execution:283:30)\\n    at evalTypeScript (node:internal/process/execution:295:3)\\n    at node:internal/main/eval_string:71:3"}`,
  },
  {
    name: 'Ruby: a NoMethodError with a cause',
    severity: 'bug',
    error: 'NoMethodError',
    code: 1,
    log: `x.rb:4:in \`rescue in <main>': undefined method \`foo' for nil:NilClass (NoMethodError)

 nil.foo
    ^^^^
	from x.rb:1:in \`<main>'
x.rb:2:in \`<main>': closed (IOError)`,
  },
  {
    name: 'Ruby: an IOError after the error of a thread',
    severity: 'exception',
    error: 'IOError',
    code: 1,
    log: `#<Thread:0x00007f812124b8d8 y.rb:1 run> terminated with exception (report_on_exception is true):
y.rb:1:in \`block in <main>': undefined method \`foo' for nil:NilClass (NoMethodError)

Thread.new { nil.foo }
                ^^^^
y.rb:3:in \`<main>': closed (IOError)`,
  },
  {
    name: '.NET: an IOException',
    severity: 'exception',
    error: 'IOException',
    code: 134,
    log: `Unhandled exception. System.IO.IOException: timed out
   at Program.<Main>$(String[] args) in /app/p.cs:line 1`,
  },
  {
    name: '.NET: a wrapped NullReferenceException',
    severity: 'bug',
    error: 'NullReferenceException',
    code: 134,
    log: `Unhandled exception. System.InvalidOperationException: apply failed
 ---> System.NullReferenceException: Object reference not set to an instance of an object.
   at Program.<Main>$(String[] args) in /app/p.cs:line 1
   --- End of inner exception stack trace ---
   at Program.<Main>$(String[] args) in /app/p.cs:line 1`,
  },
  {
    name: 'C: a failed assertion',
    severity: 'fatal',
    code: 134,
    log: `c: c.c:3: main: Assertion \`c==2' failed.`,
  },
  {
    name: 'C: a double free',
    severity: 'bug',
    code: 134,
    log: `free(): double free detected in tcache 2`,
  },
  {
    name: 'Erlang: an undefined function',
    severity: 'error',
    code: 127,
    log: `escript: exception error: undefined function gen_tcp:reconnect/1
  in function  escript:run/2 (escript.erl:908)
  in call from escript:start/1 (escript.erl:422)
  in call from init:start_it/1
  in call from init:start_em/1
  in call from init:do_boot/3`,
  },
  {
    name: 'Perl: an undefined function',
    severity: 'error',
    code: 255,
    log: `Undefined subroutine &main::foo called at -e line 1.`,
  },
  {
    name: 'Java: an exhausted pool',
    severity: 'exception',
    error: 'NoSuchElementException',
    code: 1,
    log: `Exception in thread "main" java.util.NoSuchElementException: Unable to validate object
	at org.apache.commons.pool2.impl.GenericObjectPool.borrowObject(GenericObjectPool.java:347)
	at Worker.main(Worker.java:34)`,
  },
  {
    name: 'Rust: an index out of bounds',
    severity: 'bug',
    code: 101,
    log: `thread 'main' (7) panicked at r.rs:1:74:
index out of bounds: the len is 0 but the index is 1`,
  },
];
