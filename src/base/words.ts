/**
 * The technical terms in our output, each explained in three sentences and an example. `hermes help WORD` and
 * `docs/reference/glossary.md` are made from this table.
 */

export interface Word {
  readonly word: string;
  /** Other spellings under which it is found. */
  readonly also?: readonly string[];
  /** Three sentences. */
  readonly means: string;
  /** Lines shown as they are: a piece of a history, a command, a drawing. */
  readonly example: string;
}

/** For each word a line with its spellings, one with its three sentences, and its example; in alphabetical order. */
const TEXT = `
ACK
In the Hermes protocol, a replica’s answer to an INV: "from now on I serve no older value of this key". A write is done when every other member of the view has sent one. It names the timestamp it answers, so that an answer to another update cannot count.
n1 → n2 n3  INV k3 ts 4.1
n2 → n1     ACK k3 ts 4.1
n3 → n1     ACK k3 ts 4.1     now the write is acknowledged

add
An operation that increments a counter and answers with the value after. It is a read-modify-write: two adds can never answer with the same value. Our workloads always add 1 on keys that see only add and read, so that even an add whose outcome is unknown can be judged exactly.
add 1 → 1     add 1 → 2     add 1 → 2   ✘ one increment was lost

anomaly, violation, violations
Something in a history that the promised consistency forbids, under its name in the field. Each one comes with the few operations that suffice to show it and a sentence of why. An anomaly makes the verdict invalid.
"anomalies": [{ "type": "nonlinearizable", "key": 3, "why": "…", "operations": [812, 815] }]

append
An operation that adds an element to the end of a list. A later read shows the order in which all appends took effect, which makes lists the most telling thing to test. Our elements have one width, so that the length in a reply gives the element’s position.
append 7 → length 1     append 9 → length 2     read → [7 9]

bit, bitten
Said of a fault that was measured to have had an effect: a message was lost, a process stood still, a write to the disk failed. The summary counts the faults that bit among those that were begun. A kind of which none bit makes the verdict unknown, since the run shows nothing about it.
faults       kill       3/3 bit  gap 610 ms  back 1.02 s, worst 1.40 s

budget, time, memory, crashed-check
A check came to no end: it used up its steps (budget), its seconds (time) or its memory, or it broke (crashed-check). The verdict is then unknown, and the message says where the check stood. More room helps, or a run with fewer clients on each key.
hermes check --time-limit 600 --memory 8192

bug, planted bug, mutation, zoo
A planted bug is a known mistake that a replica makes only when it is told to, with --bug. It shows that the tester finds what it should: a checker that never fails proves nothing. The command hermes bugs lists them with the anomaly that each must cause.
hermes fuzz --bug read-while-invalid --seed 4

cas, compare-and-set, mismatch
Compare-and-set: write a new value if the current one is the expected one. When it is not, the operation is recorded as fail with the error mismatch and the value that was seen. A mismatch is not a fault: it is judged like a read of that value.
cas [4 9] → ok            the value was 4, now it is 9
cas [4 7] → fail mismatch, observed 9

chain, append-list, matching, inclusion, parts
A quick way to judge counters and lists: each update has a place in a row, told by its own answer or by a later read, so that only real time is left to compare. Objects of other kinds have quick rules too, called append-list, matching, inclusion and queue; parts means that an object was judged in pieces. The line "checked" says which rule judged how many keys.
checked      30 ms, zones 8 keys; chain 2 keys

checker
A function from a history to a verdict. It looks at nothing but the recorded operations and knows nothing of the protocol under test. The same history always gets the same verdict, whatever the machine.
hermes check histories/examples/valid.jsonl

clock, drift, skew
A fault that makes the clocks of nodes jump, drift or show another time of day. Leases rest on clocks that run about equally fast, so hermes stays within what the protocol allows for, unless a larger fault is asked for. Only programs that are made for it can be struck, as our own replicas are.
hermes fuzz --nemesis clock:drift

closed loop
Clients of a benchmark that ask again as soon as they have an answer. It shows how much a store can do. Of a store that stands still for a second it shows little, since nobody asks meanwhile; for latencies take an open loop.
hermes bench --concurrency 50 --pipeline 16

coordinator
The replica that a client asked, and that therefore carries out the operation. In Hermes every replica can coordinate writes to every key; there is no leader. If a coordinator stops in the middle, another replica finishes its write by a replay.
a client on n2 writes k1: n2 coordinates, n1 and n3 follow

crash, crashed
Two things bear this name: a process that ended without being told to, and in older texts an operation whose outcome is unknown (we call that info). A replica that crashes by itself makes a run invalid. The anomaly quotes its last log lines.
✘ invalid   crash: n2 exited unexpectedly with code 255

disconnect
A fault that breaks the TCP connections between replicas without blocking new ones. Messages under way are lost, then the link comes back. It tests that retransmission fills the gap.
hermes fuzz --nemesis disconnect

disk, lose-unsynced, torn
A fault of the disk below a replica: it is full, slow or broken, or the machine seems to lose power and what was not synced is gone. Hermes keeps its data in memory, so this strikes what a replica has promised as an acceptor of views. Protocols that keep data on disk show there whether they sync before they answer.
hermes fuzz --nemesis disk:full

divergent, divergence
After the last fault is healed, every key is read on every node; replicas that then hold different values have diverged. It is an anomaly of its own, since clients may not have seen it yet. The evidence names each node’s value and timestamp.
✘ invalid   divergent: key k3 is 9 on n1 and n3, 4 on n2

edge, edges, ww, wr, rw, serial order
An arrow from one transaction to another, drawn where something shows which came first. Its name says what: both wrote the key (ww), the second read what the first wrote (wr), or the second overwrote what the first had read (rw). Without a circle there is an order of them all, a serial order.
T1 ─wr→ T2     T2 read what T1 had written

elle, transaction, transactions, txn, list-append, rw-register
The check of transactions, after the tool and the paper of that name. From what transactions read it learns which of them came first, and each circle of them is an anomaly. Operations on lists (list-append) tell it most; registers (rw-register) leave more open.
hermes fuzz --workload list-append

epoch
The number of a view. Every message carries the epoch of its sender, and a message of another epoch is dropped. So a replica that was removed from the group cannot take part by accident.
view 4 = {n1 n3}: an ACK of n2 that says epoch 3 counts for nothing

evidence, witness, linearization
What a verdict brings along so that you need not believe the checker. A pass carries an order of all operations (a linearization) and a failure the few operations that no order explains. A second, much smaller function re-verifies either before it is printed.
checked      14 ms, zones on 10 keys; linearization written and verified

fail
The outcome of an operation that certainly did not happen. It is only recorded where the reply proves it, such as a refusal before anything was sent to another replica. When in doubt the outcome is info.
{"process":3,"type":"fail","f":"write","key":1,"value":9,"error":"NOTMEMBER …"}

fault-not-applied
A requested kind of fault that never bit: no message was lost, no process stood still. The run then proves nothing about that fault, so its verdict is unknown. With --allow-missing-faults such a run is judged all the same.
? unknown   fault-not-applied: partition lost no message

frontier, widest
A search for an order of the operations that goes along the history and keeps every state that is still possible. It is the way to judge what no quicker rule covers, and its cost grows with the number of operations that are open at once. The summary names the widest point, where most states were possible.
checked      1.4 s, frontier 3 keys, widest 212

G-single, read skew, gsingle
A cycle of transactions with exactly one anti-dependency: one read a state that another then overwrote, and yet it must also come after it. The usual form is read skew, a transaction that sees half of another one. Snapshot isolation and everything stronger forbid it.
T1: append x 3, append y 1      T2: read x [3], read y []
T1 → T2 (T2 saw its 3)           T2 → T1 (T2 missed its 1)

G0, dirty write, write cycle
A circle of writes: T1 wrote x before T2 did, and T2 wrote y before T1 did. The two transactions are mixed up even for somebody who only looks at the end. Every consistency model forbids it.
x: [1 2]     T1 appended 1, T2 appended 2
y: [2 1]     and here T2 was first

G1a, aborted read, garbage-read, dirty-update
A transaction saw a write of another one that failed, and so never happened. It has two relatives: garbage-read, where nobody ever tried to write that value, and dirty-update, where a write was put on top of one that failed. Read committed and every stronger model forbid all three.
T1: append x 3 → fail
T2: read x → [3]   ✘

G1b, intermediate read
A transaction saw what another one had written in passing, not what it left behind. So it saw half of the other's work. Read committed and every stronger model forbid it.
T1: append x 1, append x 2
T2: read x → [1]   ✘

G1c, circular information flow
Two transactions each saw what the other one wrote, or more of them did so in a circle. So each of them must have come after the other. Read committed and every stronger model forbid it.
T1: append x 1, read y → [2]
T2: append y 2, read x → [1]   ✘

G2, write skew, G-nonadjacent
A circle of transactions in which some read a state that the next one then overwrote. The usual form is write skew: each of two reads what the other is about to change, and neither sees the change. Serializability forbids it, snapshot isolation only where no two such reads follow each other in the circle (G-nonadjacent).
T1: read x → [], append y 1
T2: read y → [], append x 2   ✘ none can have been first

gap, availability gap, outage, recovery, back
How long clients of a replica that runs asked and got no answer: the time in which the service was not there. In the summary it stands beside each kind of fault, with the time from the end of the fault until all replicas served again ("back"). After a crash the gap is about the time until the crash is suspected plus what is left of the lease of the replica that crashed.
faults       kill       3/3 bit  gap 610 ms  back 1.02 s, worst 1.40 s

getset, get-and-set
An operation that writes a new value and answers with the one before. It is a read-modify-write: two of them can never answer with the same value. The Redis command is SET with the word GET.
getset 7 → 4     getset 9 → 7     getset 5 → 7   ✘ 7 was there only once

heal
To undo a fault exactly: the link carries messages again, the process runs again. Each run ends with a phase that heals everything and then reads every key on every node. Cutting a link twice and healing it once leaves it cut once.
hermes cluster heal

history, histories, invoke
The record of a run: one line when a client invokes an operation, one when it learns the outcome. It is written while the run goes on and is all that the checker sees. Two operations are concurrent when neither’s completion stands before the other’s invoke.
{"index":0,"process":3,"type":"invoke","f":"read","key":1,"value":null,"time":81032,"node":"n1"}
{"index":1,"process":3,"type":"ok","f":"read","key":1,"value":1,"time":90211,"node":"n1"}

holder-gone, holder
The process that holds the cluster together ended in mid-run, killed from outside or by the machine. Its replicas die with it, and their addresses may soon be those of another cluster, so the run stops at once and gives no verdict. Run the seed again.
? unknown   the holder of the cluster is gone (SIGKILL), 4.2 s into the run

incarnation
The number of a node’s lives: it grows each time the node starts. Node and incarnation together are its identity, so that messages of a former life are recognised and dropped. A restarted replica has lost its memory and must not be taken for the one before.
n2 in its second life is (2, 1732175000000), not (2, 1)

incompatible-order, duplicate-elements, cyclic-versions
What was read of one key fits no single order of its versions. Two reads of a list show its elements in different orders, or one of them twice (duplicate-elements), or the versions follow each other in a circle (cyclic-versions). So the replicas did not agree on what happened to that key.
T1: read x → [1 2]
T2: read x → [2 1]   ✘

info
The outcome of an operation that may or may not have happened: the time ran out, or the connection was lost after the request was sent. It stays open for ever, so the checker must allow it to take effect at any later moment, or never. The client goes on under a new process number.
write 9 → info: a later read may return 9, or never see it; both are fine

initial-check
Before the first fault, hermes runs each operation alone on a fresh key and checks the response. A wrong response at that point is most likely a bug in the client, so the verdict is unknown and the workload does not start. If the client is right, --skip-initial-check runs the test anyway.
? unknown   append 101 gave a wrong response: expected 1 or no value, got 101

internal, future-read
A transaction contradicts itself: it reads something else than it wrote or read just before. A future-read is one that sees what the transaction itself writes only later. No other transaction is needed to show either.
T1: append x 1, read x → []   ✘

INV, invalidate, invalidation
In the Hermes protocol, the message that begins a write: it carries the key, the new value and its timestamp. A replica that gets it marks its copy Invalid and serves no reads of it until the write is settled. Since it carries the value, any replica can finish the write if the coordinator stops.
n1 → n2 n3  INV k3 = 9, ts 4.1, epoch 1

invalid, nonlinearizable
The verdict on a history that no correct system could have produced, and the only reason for exit code 1. As the state of a key at a replica the word means something else: a newer write is under way there, and reads wait. The verdict comes with the key, the operations and a sentence of why.
✘ invalid   key k3: no order of its operations explains what clients saw

invariant, invariants
A rule that the replicas of a protocol must never break, such as: whoever may answer a read has every write that was finished. The simulator looks at all of them after each step. One that does not hold makes the run invalid at once, often before a client could have seen anything wrong.
hermes fuzz --runtime sim --bug read-while-invalid

kill
A fault that ends processes at once (SIGKILL) and starts them again when it is over. What a replica held in memory is gone; its disk, with what it promised as an acceptor of views, is still there. The replica comes back with a new incarnation, joins, and copies the data.
hermes fuzz --nemesis kill:one

latency, median, p50, p99
The time from the moment a client asked until it had its answer. The median is the middle: half of the operations were quicker; 99 % were done within the second figure. Operations that failed or got no answer are not counted.
operation   ok  fail  info   median     p99
read       580     3     0  0.21 ms  1.9 ms

lease
A promise with an end: until then the group will not go on without this replica, so it may answer reads alone. When it has run out the replica refuses. Without leases a replica that was cut off and replaced could serve old values for ever.
n1  serving    epoch 3   lease 340 ms

linearizable, linearizability
Each operation seems to take effect at one moment between its invoke and its completion, and every reply fits that one order. So whoever starts after your write has ended sees it or something newer, on any node. Keys are judged one by one, because a history is linearizable if and only if that of each key is.
write 9 ──┘ok
                read ──┘ 9      fine
                read ──┘ 4      not linearizable: 4 was overwritten before

link, delay
A fault that makes links between nodes slow: packets are delayed, the rate is limited, or packets overtake each other, come twice or damaged. The kernel does it (netem), so it needs network namespaces or containers. TCP hides most of it from the programs, apart from the time it takes.
hermes fuzz --runtime netns --nemesis link:delay

livelock, storm
The simulator stopped a run because messages or timers kept triggering each other while virtual time barely advanced. The verdict is unknown, because real nodes may recover once their links are saturated. The message lists the most frequent events and their nodes.
hermes fuzz --runtime sim --seeds 1..100 --nemesis messages:repeat

log-pattern
A line in the log of a node matched an expression that was given with --log-pattern. It makes the run invalid whatever the clients saw. Use it for what must never be logged, such as a failed assertion.
hermes fuzz --log-pattern 'assertion|panic'

long-fork
Two transactions read the same keys and saw two independent writes in opposite orders. One saw the first write without the second, the other the second without the first. Parallel snapshot isolation allows it, snapshot isolation forbids it.
T1: read x → 1, read y → nil
T2: read x → nil, read y → 1   ✘

loss
A fault that drops a share of the packets between replicas. TCP repeats them, so the protocol sees delay and reset connections rather than gaps. To lose single messages use the fault messages.
hermes fuzz --runtime netns --nemesis loss

lost, reset
Every member that held the data was down at one time, and since the protocol keeps data in memory it is gone. The replicas then know it and refuse every operation with LOST, rather than answer from an empty store. Only a person can accept the loss: hermes cluster reset starts a new generation of the cluster, which is empty.
hermes fuzz --nodes 3 --nemesis kill:all

lost-update, lost update
Two transactions read the same version of a key, and both wrote it. Whichever came second did not know of the first, whose update is lost. Snapshot isolation, repeatable read and every stronger model forbid it.
T1: read x → 4, write x 5
T2: read x → 4, write x 6   ✘

member, join, leave, replace
A fault that changes who belongs to the group: a replica leaves, comes back, or gives its place to a brand-new one. The group goes on serving while it happens. A new replica copies all data before it answers.
hermes fuzz --nemesis member

messages, lose, repeat, reorder
A fault that loses, repeats, delays or reorders single messages between replicas. The link proxy does it, since TCP hides every such thing from the programs it connects. Several planted bugs show only then.
hermes fuzz --nemesis messages

model
What a correct object does when it is used by one client at a time, such as a register that returns the last value written. The checker compares what concurrent clients saw with it. It is taken from the plan of a run, or inferred and printed, or set with --model.
hermes check --model cas-register my-history.jsonl

mutex, lock, fencing token
A lock: at most one client may hold it at a time. The workload of that name takes locks by a compare-and-set and gives each holder a higher number (a fencing token). Two holders at one time make the history invalid.
hermes fuzz --workload mutex

nemesis, fault, faults
The part of a test that breaks things while clients work: it cuts links, pauses processes, loses messages. Its schedule is drawn from the seed before the run begins. Every fault is recorded with what it did, and a fault that did nothing is told.
hermes fuzz --nemesis 'partition:[one-way,bridge],pause'

netns, network namespace
A runtime in which every replica has a network of its own inside the Linux kernel, joined by a bridge. Faults are real packet filters there. It needs root or user namespaces, and hermes doctor says whether this machine has them.
hermes fuzz --runtime netns

no-response
An operation was tried at least 20 times and never got a real response, or no client could connect. A compare-and-set mismatch and a refused lock count as responses; errors and timeouts do not. The run did not test that operation, so it cannot be valid.
? unknown   write never succeeded in 52 attempts (last error: HTTP 404)

no-serial-order
No order of these transactions, one after the other and true to real time, explains what they read. Each pair of them may look fine; only together they fit no order. Strict serializability forbids it.
✘ invalid   no-serial-order: 3 transactions

not-recovered, rejoin
After all faults were healed, a node did not serve again in time, no node accepted the final write, or a replica never showed that write. The system may be stuck or only slow, so the verdict is unknown. The summary shows the end of each node's log, and --time-scale lengthens the timeouts.
? unknown   n3 (joining) did not serve again after everything was healed

nothing-to-check, not-applicable
The history holds nothing that the check could judge: no operation was answered, or its operations are of another kind. A pass would mean nothing, so the verdict is unknown. Look at the outcomes of the operations, or choose another model or checker.
hermes check --model append-list

ok
The outcome of an operation that certainly happened, with its result. It is recorded after the whole reply was read. From that moment every later operation must take it into account.
{"process":3,"type":"ok","f":"write","key":1,"value":1}

open loop, coordinated omission
Requests of a benchmark that fall due on a schedule, whether earlier ones were answered or not, as those of many independent users do. One that finds no free client waits, and that wait is part of its latency. Leaving it out, which is called coordinated omission, makes a store that stands still look quick.
hermes bench --rate 5000

p99, p50, p95, percentile, median
The time within which 99 of 100 requests were answered; p50, the median, is that of one half. A mean hides the few that waited long, and a user who makes many requests meets them. Our benchmarks count from when a request was due, not from when a client found time to send it.
answers/s    p50    p99
   74,400  8.2 ms  62 ms

panic
A line in a node's log that reports a panic, a failed assertion or a sanitizer error. It makes the run invalid even if the node keeps running; a logged Java exception does not. The default patterns cover Go, Rust, the JVM and C, and --panic-pattern replaces them.
✘ invalid   n2 logged a panic

partition
A fault that cuts links between replicas, so that groups of them cannot hear each other. Shapes say which: halves, one, majority, majorities-ring, bridge, one-way, or links by name. Clients keep talking to the nodes on every side.
hermes cluster partition n1 / n2 n3

pause
A fault that stops a process for a while and lets it run again (SIGSTOP, SIGCONT). The process does not notice, but its clock has moved on. It finds programs that act on what was true before they slept.
hermes cluster pause n2 && hermes cluster resume n2

phantom, unexpected
A value that somebody read although nobody ever wrote it. It may be left over from an earlier run, or made up of two others. A single such read makes a history invalid.
write 3 → ok     write 4 → ok     read → 34   ✘

power, planted
A measure of what a valid verdict is worth. Violations are planted into copies of the history (a stale read, a lost update, a phantom value), and the same checker must find them. It is given as planted violations found out of those tried.
power        18 of 18 planted violations would have been found

process
In a history, one client that does one operation after another; its number tells lines apart. After an operation with unknown outcome the client goes on under a new number, since the old one is still busy for all we know. In the list of runtimes the word means that replicas are plain processes on loopback.
process 3 → info, then the same client goes on as process 8 (5 clients)

property, duplicate-id, out-of-bounds, wrong-sum, wrong-echo, unique-ids
Something that a history must fulfil beside or instead of having an order, such as: no identifier is given out twice. Each has a checker of its name, and each says in numbers what it saw. Workloads ask for the properties that fit them.
property     ✔ unique-ids: answers 1,990, distinct 1,990

read-committed, read-uncommitted, monotonic-view, monotonic-atomic-view, monotonic-snapshot-read, cursor-stability, consistent-view, forward-consistent-view, read-atomic
A consistency model of transactions: each sees only what others have finished. Read uncommitted asks less, only that writes are not mixed up; the models named with it here ask a little more, up to views that never go back. Many databases run like this unless told otherwise.
hermes check txns.edn --consistency-models read-committed

recorder
The part of hermes that writes down when each operation began and ended. Its times are as good as its own event loop is punctual, so the summary has a line about it when that was late. The order of the events is right all the same; only latencies look longer than they were.
recorder     its own event loop was late: p99 74.4 ms, at most 192 ms

register
The simplest object: it holds one value, which can be read and written. Every key of the store is one. With compare-and-set it is called a cas-register.
hermes fuzz --workload register

repeatable-read, update-serializable
A consistency model of transactions: what one has read of an item does not change before it ends. It forbids circles of transactions in which single items were read, and lost updates. Some databases give this name to snapshot isolation, which is another model.
hermes check txns.edn --consistency-models repeatable-read

replayed write
A replica that waits too long for a write to be settled repeats it with the same timestamp and value, as if it were the coordinator. So a write whose coordinator stopped is finished or overtaken, never half done. Using a new timestamp instead would bring an old value back to life.
n3: k3 Invalid since 20 ms → INV k3 = 9, ts 4.1 (replay)

RESP
The protocol of Redis, which our replicas speak towards clients in its versions 2 and 3. So redis-cli and the Redis libraries connect as they are and use the usual commands on strings, lists, sets, hashes, sorted sets and streams, and redis-benchmark runs without flags. Expiry, scripts and transactions are refused with what to do instead; between replicas a binary protocol of our own is used.
redis-cli -p 7101 set greeting hello

RMW, read-modify-write, rmw
Read-modify-write: an operation whose effect depends on the value it finds, such as compare-and-set, add or append. In Hermes a write always wins over a concurrent RMW, and of two concurrent RMWs on one base value at most one succeeds. One that lost is tried again or reported as not done.
add 1 and add 1 at once from 4: one makes 5, the other must make 6

runtime, sim
Where the replicas run: as plain processes, or in network namespaces. Clients, faults, recording and judgement are the same in each. By default fuzz takes the strongest that this machine can give.
hermes fuzz --runtime process

seed
The number from which everything random in a run is drawn: operations, keys, faults and their times. The same seed gives the same plan again. On real processes the timing still differs, so a rare failure may need several tries.
hermes fuzz --seed 7431920

served, serving, not-served
A replica serves when it answers clients: it is a member, has a lease and holds all data. In the summary this line gives the longest time for which clients of a running node got no answer. A key that is still not served after everything was healed makes the verdict unknown (not-served).
served       longest outage for clients 2.89 s (n3)

session, session-guarantees, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads, pram, causal
A session is what one client does, one operation after the other. The session guarantees say what it may rely on: it sees its own writes, and never less than it saw before; others see its writes in order, and after what it had read. PRAM and causal consistency join several of them.
hermes check --checker session-guarantees

set-full, set, stable, stale
Follows every element that was added to a set through all later reads. An element is stale if a read missed it although it was known, and lost if no read shows it again. The stable time says how long it took until no read missed it any more.
property     ✔ set-full: elements 1,372, stable 1,371, stale 0, lost 0

shape, one, minority, majority, rolling, leader, halves
Whom a fault strikes, written behind its kind: one node, a minority, a majority, the leader, or one after the other (rolling). Partitions have shapes of their own, which say where the cut goes. Without a shape each fault draws one.
hermes fuzz --nemesis partition:halves,kill:one

shard, shards
A part of a batch of seeds, run by one of several machines. Each seed is in exactly one shard. What the shards print is joined and judged as a whole, since a fault that had no effect in one of them may have had one in another.
hermes fuzz --runtime sim --seeds 1..600 --shard 2/6 --json > shard-2.json
hermes merge shard-1.json shard-2.json

snapshot-isolation, parallel-snapshot-isolation, prefix, causal-cerone, update-atomic
A consistency model of transactions: each reads from one state of the whole database, and of two that write the same key at one time only one succeeds. It allows write skew. Parallel snapshot isolation is weaker: independent writes may be seen in different orders.
hermes check txns.edn --consistency-models snapshot-isolation

stats, availability
Counts how many operations of each kind succeeded, failed or have an unknown outcome. A kind that never succeeded was not tested, and makes the verdict unknown. Availability gives the share that succeeded and the longest gap, and never fails.
property     ✔ stats: read ok 1,234 fail 27 info 0

strict-serializable, strong-serializable, serializable
All transactions seem to happen one after the other, in an order that is true to real time. Serializable alone is weaker: there the order need not be true to real time. The word strong before another model adds real time to it in the same way, strong-session the order of each client.
hermes check txns.edn --consistency-models serializable

stuck
Something waited for ever in the simulator after everything was healed: a node did not come back, or a key was not served. In virtual time nobody but the replicas can be to blame, so the run is invalid. With real replicas the same makes the verdict unknown.
hermes fuzz --runtime sim --bug no-help

target, system
The system under test: our replica, or your own server described in a small file. The file says how to start one node, when it is ready, and how to talk to it. Everything else stays the same.
hermes fuzz --target ./examples/counter/target.ts

throttle
A fault that gives a process too little of the processor, as a container whose quota is used up: it stands still for a part of each period, many times a second. The node is slow, not dead, so others neither wait for it nor go on without it for sure. It finds time-outs that are too short, and leases that are renewed too late.
hermes fuzz --nemesis throttle:one

timestamp, ts
A version number and the number of a node, compared in that order. Each update of a key gets one that is higher than any its coordinator has seen, so that all replicas agree which update is newer. Writes raise the version by two and RMWs by one, so a write outranks an RMW that began from the same value.
4.1 < 4.2 < 5.1

unknown
The verdict when neither valid nor invalid can be said honestly, and the only reason for exit code 2. A limit was reached, nothing was observed, a fault never bit, or a key was not served at the end. The reason is printed with what to try next.
? unknown   nothing-to-check: no operation was answered

VAL, validate, validation
In the Hermes protocol, the message that ends a write: every member has the value, so it may be read. A replica whose copy has exactly that timestamp marks it Valid again. If it is lost, a replay makes up for it.
n1 → n2 n3  VAL k3 ts 4.1

valid
The verdict on a history for which an order of all operations was found that explains every reply. It is never given when nothing was observed or nothing could have failed. As the state of a key at a replica it means that reads are served.
✔ valid   2,000 operations on 10 keys are linearizable

view, membership
The list of replicas that form the group now, with its epoch. A write needs an answer from every member, so a member that does not answer holds up writes until a new view leaves it out. A replica that comes back joins by a view too, copies the data and then counts again.
hermes cluster status

watch, lost-event, disordered-event, different-event
A client that follows the changes of keys instead of asking for them. It must see every change once, in the order of their revisions, and none may be missing between two that came; those of one revision come together, and all watchers see the same. A bookmark says how far a watch has come: who begins again after it misses nothing.
hermes fuzz --target etcd --workload watch

weak
A valid verdict with a reservation: something was observed, yet no violation could even be planted into the history. For instance every key was touched by one operation only. Run more operations on fewer keys.
hermes fuzz --keys 3 --ops 2000

wgl, search
The classical search for a linearization, after Wing, Gong and Lowe: try operations in every order that real time permits, and remember the states already seen. It works for any model and can take exponential time. So it has hard limits, and beyond them the verdict is unknown.
hermes check --algorithm wgl my-history.jsonl

workload
What clients do in a run: which operations, on which keys, with which values, and how the result is to be judged. Three are built in: register, rmw (the default) and append. Your own is one file with a function that names the next operation.
hermes fuzz --workload append

zipf, skew, zipfian
A distribution in which few keys get most requests: the second is asked for half as often as the first, the third a third as often, for the exponent 1. Benchmarks take 0.99, as YCSB does. Writes then meet on the same keys, which is where protocols differ.
hermes bench --key-dist zipf:0.99

zones, zone
A way to judge registers in nearly linear time when no value is written twice, after Gibbons and Korach. All operations on one value form a block, and each block has a span of time that it must occupy. The history is linearizable exactly when blocks are sound inside and no two must each precede the other.
checked      14 ms, zones on 10 keys
`;

export const WORDS: readonly Word[] = TEXT.trim()
  .split('\n\n')
  .map((entry) => {
    const [spellings = '', means = '', ...example] = entry.split('\n');
    const [word = '', ...also] = spellings.split(', ');
    return { word, ...(also.length > 0 && { also }), means, example: example.join('\n') };
  });

/** Variants: models with real time; anomalies in single items, in the order of one process, in real time. */
const VARIANT = /^strong-(session-)?|(-(item|process|realtime))+$/g;

/** The entry for a word in any of its spellings; letter case does not matter. */
export function wordOf(typed: string): Word | undefined {
  const lower = typed.trim().toLowerCase();
  return find(lower) ?? find(lower.replaceAll(VARIANT, ''));
}

function find(lower: string): Word | undefined {
  return WORDS.find(({ word, also }) =>
    [word, ...(also ?? [])].some((spelling) => spelling.toLowerCase() === lower),
  );
}

/** The whole table as `docs/reference/glossary.md`. */
export function wordsPage(): string {
  const entries = WORDS.map(({ word, also, means, example }) => {
    const heading = also === undefined ? word : `${word} (${also.join(', ')})`;
    return `## ${heading}\n\n${means}\n\n\`\`\`\n${example}\n\`\`\`\n`;
  });
  return `# Words\n\nPrinted by \`hermes help WORD\`; made from \`src/base/words.ts\` by \`npm run docs\`.\n\n${entries.join('\n')}`;
}
