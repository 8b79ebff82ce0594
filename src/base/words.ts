/** The glossary behind `hermes help TERM` and `docs/reference/glossary.md`. */

export interface Word {
  readonly word: string;
  /** Aliases and related terms that lead to the same entry. */
  readonly also?: readonly string[];
  /** The definition, as one paragraph. */
  readonly means: string;
  /** Preformatted lines, such as an excerpt of a history or a command. */
  readonly example: string;
}

/** Each entry has a line of spellings, a line with the definition, and an example. The entries are in alphabetical order. */
const TEXT = `
aborted-socket, ECONNABORTED
This reason for an unknown verdict means that a process failed right after the disconnect fault had aborted its socket instead of resetting it. No network causes the resulting ECONNABORTED. Install Perl and load the kernel module ipt_REJECT, or select other faults.
hermes fuzz --target etcd --nemesis partition,kill,pause

ACK
In the Hermes protocol, a replica's response to an INV, which promises that the replica will not serve an older value of the key. A write completes when every other member of the view has sent an ACK with its timestamp.
n1 → n2 n3  INV k3 ts 4.1
n2 → n1     ACK k3 ts 4.1
n3 → n1     ACK k3 ts 4.1     the write is now complete

action, actions, call, calls, key
A function of a test file that the clients call, such as a request that places an order. A call is ok if the function returns, failed if it certainly had no effect, and indeterminate otherwise. Each key receives about ten calls, many of them simultaneously.
actions: { order: ({ http, key }) => http.post('/orders', { key }) }

add
An operation that increments a counter and returns the new value. If every increment is positive, no two can return the same value. The rmw workload always adds 1 and uses separate keys for counters, so that even indeterminate additions can be checked exactly.
add 1 → 1     add 1 → 2     add 1 → 2   ✘ one increment was lost

always
The kind of assertion that must hold for every observation of every key. It states a safety property, so one violation makes the run invalid immediately. If the state may lag behind the actions, as in a cache or a queue, use eventually.
always: { 'at most one order': ({ state }) => state.length <= 1 }

ambiguous, reading, readings
A reason for an unknown verdict: a file from another tool has several plausible interpretations with different verdicts, or a field that hermes could not interpret. Add the flag that the message names.
hermes check mine.csv --assume ErrNoKey=absent

anomaly, violation, violations
A pattern in a history that the expected consistency model forbids. Any anomaly makes the verdict invalid. Each one is reported with its standard name, an explanation and the few operations that demonstrate it.
"anomalies": [{ "type": "nonlinearizable", "key": 3, "why": "…", "operations": [812, 815] }]

append
An operation that adds an element to the end of a list. A later read reveals the order of all earlier appends, so lists expose more anomalies than registers do. The built-in workloads use fixed-width elements, so the returned length identifies an element's position.
append 7 → length 1     append 9 → length 2     read → [7 9]

assertion, assertions
A named predicate of a test file, whose kind is always, eventually or sometimes. It receives one key's state and its ok, failed and indeterminate calls. hermes also evaluates it on altered copies of the observations, and marks the pass as weak if it rejects none of them.
✘ invalid   the assertion "no account is overdrawn" was violated

bank, wrong-total, wrong-accounts, negative-balance
The checker for transfers between accounts. Every read of all accounts must return the same accounts (otherwise wrong-accounts) and the same total (wrong-total), and no balance may be negative (negative-balance).
hermes check --checker bank --total-amount 100 history.edn

barrier write, barrier
A write to a fresh key that hermes makes before it compares the replicas. A replica that shows it must also have every update that was acknowledged earlier, so a replica that only lags is never reported as divergent.
hermes fuzz --target etcd --verbose

bounds, counting
Checks that need no search, whichever of the indeterminate operations took effect. With bounds, each read of a counter must lie between the least and the greatest value that the adds and the earlier reads allow. With counting, no client may acquire a reentrant lock while another has acquired it more often than it can have released it.
checker      9 ms, bounds 1 key

bridge, majorities-ring, one-way, links
Shapes of a partition. A bridge splits the nodes into two groups, with one node that reaches both, and majorities-ring lets each node reach a different majority. With one-way, the messages from some nodes are dropped, but not those sent to them. With links, only some pairs of nodes are cut.
hermes fuzz --nemesis 'partition:[bridge,one-way]'

budget, time, memory, crashed-check
These reasons for an unknown verdict mean that the check did not finish. It exceeded its iteration limit (budget), its time limit (time) or its memory limit (memory), or it failed with an error (crashed-check). Raise the limit, or repeat the run with fewer clients per key.
hermes check --check-time-limit 600 --check-memory 8g

bug, injected bug, injectable bug, planted bug, mutation, zoo
A known protocol mistake that the built-in store makes only if you pass --bug. Injected bugs demonstrate that the checkers detect real problems. The command hermes bugs lists them, with the anomaly that each one causes.
hermes fuzz --bug read-while-invalid --seed 4

cas, compare-and-set, mismatch, mismatched
Compare-and-set writes a new value only if the key holds the expected one. Otherwise, the operation is recorded as fail, with the error mismatch and the value that it found. A mismatch is a normal result, and is checked like a read of that value.
cas [4 9] → ok            the value changes from 4 to 9
cas [4 7] → fail mismatch, observed 9

catch-up, scripted episode, scripted episodes, large values
A scripted episode in which a follower is stopped or cut off while the other nodes write megabytes of large values, and gets a second fault when it returns. Other scripts crash the leader under large values, or fail a disk during a maintenance operation.
hermes fuzz --target etcd --print-plan

chain, append-list, matching, inclusion, parts, backtracking, client-order
A fast linearizability algorithm for counters and lists. The results reveal the order of the updates, so the checker only has to compare that order with real time. The algorithms append-list, matching, inclusion and queue do the same for other objects, backtracking searches the orders of a set's updates, client-order those of operations with equal times, and parts splits an object into independent pieces. With --verbose, the summary shows how many keys each algorithm checked.
checker      30 ms, zones 8 keys; chain 2 keys

checker, checkers, checks
A function that takes a history and returns a verdict. Each workload selects its checkers, and each system the guarantees that they check for. A checker uses only the recorded operations and knows nothing about the protocol under test, so a stored history can be checked again on any machine.
hermes check histories/examples/valid.jsonl

clock, drift, skew
A fault that makes a node's clock jump, drift or show the wrong time of day. In the built-in store, generated faults stay within the limits of its leases. In other systems, hermes moves the clocks of the node's processes by seconds or more, and never touches the machine's clock.
hermes fuzz --nemesis clock:drift

closed loop
A benchmark in which each client sends its next request as soon as it gets a response. A closed loop measures maximum throughput. It understates latency, because clients send nothing while the store stalls, so use an open loop to measure latency.
hermes bench --concurrency 50 --pipeline 16

Compose, address, docker compose, group
A way to test your own system without code. hermes starts an isolated copy of a Compose project on its unmodified images, and injects faults into the containers. The URL in --address selects the client and the services to which it connects. The services that are replicas of one role form a group, within which faults count the majority. With --address alone, hermes tests a running system without faults. docs/guides/compose.md has the details.
hermes fuzz --compose compose.yaml --address 'postgres://app@db*:5432/shop'

coordinator
The replica that receives a client's request and executes it. Hermes has no leader, so any replica can coordinate a write to any key. If a coordinator fails during a write, another replica replays the write.
a client on n2 writes k1: n2 is the coordinator, n1 and n3 are followers

corrupt, corruption, bitflip, beyond-promise
A fault that damages a data file on a stopped minority of the nodes, or wipes the disk of one. A damaged node may refuse to start. If the system guarantees to survive that, a wrong response makes the run invalid. Otherwise, the verdict is unknown with the reason beyond-promise.
hermes fuzz --target etcd --nemesis corrupt:bitflip

crash, crashed
An anomaly in which a node exits unexpectedly. It makes the run invalid, and the summary quotes the end of the node's log. Jepsen also uses "crashed" for an indeterminate operation, which hermes records as info. In the steps line of a test file, a crash is a kill that hermes injected between two commits.
✘ invalid   n2 crashed

custom
A fault that runs the start and stop functions of a test file. The summary lists it by its name, and it counts as effective if start returned a value.
{ name: 'flush', start: ({ exec }) => exec('cache', 'redis-cli flushall') }

damaged-value, payload
An anomaly in which a response differs from the payload that was written. With --value-size, clients send a payload of random text in place of each integer, and verify every byte that comes back.
damaged value: the payload of 12 differs at byte 4096 of 25000

delete
A fault that deletes pods on Kubernetes, which their controller replaces. Unlike a kill, it lets the server shut down gracefully. The new pod has another address and keeps only its persistent volumes.
faults  4 of 4 took effect: delete, rollout

disconnect
A fault that resets the TCP connections between nodes without blocking new ones. Messages in flight are lost, which tests retransmission and reconnection. In the run of a test file, it also resets the connections of the clients.
hermes fuzz --nemesis disconnect

disk, lose-unsynced, torn
A fault that makes a node's disk full, slow or faulty, or crashes the node during an fsync and discards unsynced writes. It tests whether a system syncs its data before responding.
hermes fuzz --nemesis disk:full

disk operation, disk operations, crash point
A write, sync, rename or other change in a node's data directory. hermes can crash the node exactly before it, also during recovery, which a timer rarely achieves.
hermes fuzz --target etcd --nemesis steps

divergent, divergence
An anomaly in which replicas hold different values or versions for a key after all faults are healed, or for 10 s after an episode. It is reported even if no client observed the difference. The evidence lists the value and version on each node.
✘ invalid   key 3: the replicas differ after all faults were healed

duplicate
An anomaly in which an element of a set, queue or log appears more often than it was added. If a queue guarantees only at-least-once delivery, check its history with --allow-duplicates.
enqueue 7 → ok     dequeue → 7     dequeue → 7   ✘

edge, edges, dependency, dependencies, cycle, ww, wr, rw, serial order
A dependency that orders one transaction before another. The second transaction either overwrote a write of the first (ww), read a write of the first (wr), or overwrote a value that the first had read (rw). If the dependencies contain no cycle, the transactions have a serial order. In the run of a test file, a dependency is instead a service that the application uses, such as its database.
T1 ─wr→ T2     T2 read a value that T1 wrote

effective, ineffective, effect, took effect, bit, bitten, toothless
A fault is effective if hermes measured its effect, such as a dropped message, a stopped process or a failed disk write. If no fault of a requested kind took effect, the run did not test that kind, and its verdict is unknown. In JSON output, the field "bitten" marks effective faults and "toothless" lists ineffective kinds.
faults       9 of 9 took effect: partition, pause, disconnect, messages, kill

elle, transaction, transactions, txn, list-append, rw-register
The checker for transactions, named after Jepsen's Elle. It infers dependencies between transactions from the values that they read, and reports each forbidden cycle as an anomaly. Lists (list-append) reveal more dependencies than registers (rw-register).
hermes fuzz --workload list-append

episode, episodes
A few random faults in a row. Each waits until the system is busy, so that it finds requests in flight, and most hit the leader. Episodes follow the handovers, or make up the whole run if it has none. Some follow a script, such as a catch-up, in which a follower falls megabytes behind and is disturbed when it returns.
episodes     6 with 12 faults, 8 of them on the leader

epoch
The sequence number of a view. Every message carries its sender's epoch, and replicas drop messages from other epochs, so a removed replica cannot affect the new view.
view 4 = {n1 n3}: an ACK from n2 with epoch 3 is dropped

eventually
The kind of assertion that must hold for the last observation of each key, after the faults have ended and the system has had time to settle. It states a liveness property. If it is false while states are still changing, the verdict is unknown.
eventually: { 'every job runs': ({ ok, state }) => state >= ok.length }

evidence, witness, linearization, second checker
The data that lets you confirm a verdict without trusting the checker. For a valid history, it is an order of all operations (a linearization). For an invalid history, it is a small set of operations that no order explains. An independent verifier, the second checker, checks the evidence before it is printed.
checker      14 ms, zones 10 keys; linearization found and verified

experiment, experiments
One short test of an application on a fresh key, which disturbs one step of one call with a race, a crash, a reset or a stall.
6.0 s  2 of 5 experiments, waiting for keys to settle

fail
The outcome of an operation that definitely did not take effect. It is recorded only if the response proves this, for example when a replica rejects a request before replicating it. In any other case, the outcome is info.
{"process":3,"type":"fail","f":"write","key":1,"value":9,"error":"NOTMEMBER …"}

fault-not-applied
A reason for an unknown verdict: a requested kind of fault never took effect, or none of the planned partitions, kills and pauses did. Try a longer run or another seed, or pass --allow-missing-faults to accept the run.
hermes fuzz --nemesis partition --time-limit 60

final partitions, final partition, majority reads
The partitions after the final reads, each of which cuts off another minority while the other nodes read every key again. They reveal a replica that has diverged, which reads from one leader would miss.
hermes fuzz --protocol raft --verbose

frontier, widest
A linearizability search that scans the history and keeps every state that is still possible. It is used when no faster algorithm applies, and its cost grows with the number of concurrent operations. With --verbose, the summary shows the widest point of the search.
checker      1.4 s, frontier 3 keys, widest 212

G-monotonic, gmonotonic
A G-single cycle in which a read misses a write on which an earlier micro-operation of its transaction already depends. Monotonic view forbids it.
T1: append x 1, append y 1      T2: read x [1], then read y []

G-single, read skew, gsingle
A dependency cycle between transactions with exactly one anti-dependency (rw edge). Its usual form is read skew, in which a transaction sees only some of another transaction's writes. Snapshot isolation and all stronger models forbid it.
T1: append x 3, append y 1      T2: read x [3], read y []
T1 → T2 (T2 saw its 3)           T2 → T1 (T2 missed its 1)

G0, dirty write, write cycle
A cycle of write-write dependencies between transactions. For example, T1 writes x before T2 does, but T2 writes y before T1 does. Every consistency model forbids it.
x: [1 2]     T1 appended 1 before T2 appended 2
y: [2 1]     T2 appended 2 before T1 appended 1

G1a, G1, aborted read, garbage-read, dirty-update
An anomaly in which a transaction reads a write of an aborted transaction. In the related anomalies, a transaction reads a value that was never written (garbage-read) or builds on an aborted write (dirty-update). Read committed and all stronger models forbid all three. G1 is the collective name of G1a, G1b and G1c.
T1: append x 3 → fail
T2: read x → [3]   ✘

G1b, intermediate read
An anomaly in which a transaction reads an intermediate write of another transaction instead of its final one. Read committed and all stronger models forbid it.
T1: append x 1, append x 2
T2: read x → [1]   ✘

G1c, circular information flow
A cycle of write-read and write-write dependencies, such as two transactions that each read the other's writes. Read committed and all stronger models forbid it.
T1: append x 1, read y → [2]
T2: append y 2, read x → [1]   ✘

G2, write skew, G-nonadjacent
A dependency cycle between transactions that includes anti-dependencies (rw edges). Its usual form is write skew, in which two transactions each read a key that the other then writes. Serializability forbids all such cycles, whereas snapshot isolation forbids only those without two adjacent rw edges (G-nonadjacent).
T1: read x → [], append y 1
T2: read y → [], append x 2   ✘ neither transaction can be first

getset, get-and-set
An operation that writes a new value and returns the previous one. If all written values are unique, no two getset operations can return the same value. The Redis equivalent is SET with the GET option.
getset 7 → 4     getset 9 → 7     getset 5 → 7   ✘ 7 was replaced twice

greedy
The search that first tries a custom model. It finds an order for most valid histories in a few iterations per operation, and leaves the others to the frontier search.
checker      310 ms, greedy 5000 keys

guarantee, guarantees, mode, modes, promises
A mode is a configuration of a system and its client, and its guarantees are the checks that it must pass, such as linearizability. A target lists them in the member "promises" of each mode, and --expect replaces them with your own.
hermes fuzz --target etcd --mode serializable --expect linearizable

guest, exact replay
The virtual machine in which --exact runs a real cluster. Its execution is deterministic, so a replay from its snapshot repeats the run exactly.
hermes fuzz --target etcd --exact

handover, handovers, scripted handover, scripted handovers, moving partitions
A partition that lasts only until the connected majority has served an update and a read. The next one then cuts off other nodes, without healing the network in between. A run begins with handovers, because most replication bugs need several changes of leader while the logs differ. Scripted handovers also interrupt elections. Episodes of random faults follow them.
handovers    9 to a new majority that then served an update and a read

heal
To undo a fault, for example by restoring a link or resuming a process. Every run ends by healing all faults and reading every key on every node. If two faults cut the same link, it stays cut until both are healed.
hermes cluster heal

history, histories, invoke, event, events
The record of a run, with one event for the invocation of each operation and one for its completion. The history is the checker's only input. Two operations are concurrent if neither completes before the other is invoked.
{"index":0,"process":3,"type":"invoke","f":"read","key":1,"value":null,"time":81032,"node":"n1"}
{"index":1,"process":3,"type":"ok","f":"read","key":1,"value":1,"time":90211,"node":"n1"}

http
The HTTP client in the actions of a test file. Its methods get, post, put, patch and delete take a path, a body and headers, and resolve with the body of a 2xx response. The method request also gives the status and headers. Any other status throws.
const { headers, body } = await http.request('GET', '/pages/' + key)
await http.put('/pages/' + key, body, { 'If-Match': headers.etag })

incarnation
A number that increases each time a node starts. A node's identity consists of its ID and its incarnation, so peers can drop messages from before a restart. This keeps a restarted replica, which has lost its memory, from being treated as an up-to-date member.
n2 is (2, 1) before a restart and (2, 1732175000000) after it

incompatible-order, duplicate-elements, cyclic-versions
These anomalies mean that the reads of a key fit no single order of its versions. Two reads may disagree on the order of a list (incompatible-order), a list may contain an element twice (duplicate-elements), or the inferred order may contain a cycle (cyclic-versions).
T1: read x → [1 2]
T2: read x → [2 1]   ✘

inconclusive
Describes an attempt that shows neither a failure nor its absence. A pair of actions is inconclusive if it could not be compared with serial runs, for example because equal serial runs disagree. A run of a recipe is inconclusive if it did not test for the failure, for example because a fault had no effect.
✔ valid   3 runs passed, and 1 more were inconclusive

indeterminate, info
An operation is indeterminate if it may or may not have taken effect, for example after a timeout or a lost connection. It is recorded as info, and the checker allows it to take effect at any later time, or never. The client continues under a new process number.
write 9 → info: later reads may return either 9 or the old value

initial-check, initial check
Before the first fault, hermes runs each operation alone on a fresh key and checks the response. A wrong response at that point is most likely a bug in the client, so the verdict is unknown and the workload does not start. If the client is correct, --skip-initial-check runs the test anyway.
? unknown   append 101 gave a wrong response: expected 1 or no value, got 101

internal, future-read
An anomaly in which a transaction's read contradicts its own earlier reads or writes. In a future-read, a transaction reads a value that it writes only later. Both anomalies involve a single transaction.
T1: append x 1, read x → []   ✘

INV, invalidate, invalidation
In the Hermes protocol, the message that starts a write. It carries the key, the new value and the timestamp, so any replica can finish the write if the coordinator fails. A replica that receives it marks the key Invalid and delays reads until the key is validated.
n1 → n2 n3  INV k3 = 9, ts 4.1, epoch 1

invalid, nonlinearizable
The verdict for a run that contains an anomaly, and the only cause of exit code 1. The summary shows the operations that demonstrate the anomaly. In the Hermes protocol, Invalid is also the state of a key with a write in progress, during which reads wait.
✘ invalid   key k3: no order of its operations explains what clients saw

invariant, invariants
A condition that a protocol's replicas must always satisfy, such as "a node that serves reads holds every completed write". The simulator checks invariants after each step. A violation makes the run invalid immediately, often before any client could observe it.
hermes fuzz --runtime sim --bug read-while-invalid

invariant-violation
An anomaly in which an invariant of a SQL workload returned rows. The summary shows the rows, the transactions behind them and, if the search finds one, the shortest interleaving that reproduces it.
hermes fuzz --target postgres --workload booking.sql --mode read-committed

kafka, inconsistent-offsets, lost-write, unseen, precommitted-read, poll-skip, nonmonotonic-poll, nonmonotonic-send, int-poll-skip, int-nonmonotonic-poll, int-nonmonotonic-send
The checker for append-only logs, as in Jepsen's Kafka workload. Each offset must hold one message, and every acknowledged message must be polled: it is unseen if a final poll reached the end of its log without it, and a lost write if a later offset was polled. A client must not skip messages or go backwards, and a transaction must not poll its own messages. Anomalies within one operation have the prefix int-.
hermes check --checker kafka history.edn

kill
A fault that terminates processes with SIGKILL and later restarts them. A killed node loses its memory but keeps its disk. A Hermes replica then rejoins with a new incarnation and copies the data from its peers.
hermes fuzz --nemesis kill:one

Kubernetes, k8s
hermes applies your manifests to a new namespace, injects faults into the pods and deletes the namespace afterwards. With --selector, it tests running pods instead. The cluster needs the image that hermes agent-image builds, and --context is always required. docs/guides/kubernetes.md has the details.
hermes fuzz --kubernetes db.yaml --context dev --address 'etcd://db-*'

latency, median, p50, p99
The time from a client's request to its response. Half of the operations are faster than the median (p50), and 99% are faster than p99. Failed and indeterminate operations are excluded.
operation   ok  fail  info   median     p99
read       580     3     0  0.21 ms  1.9 ms

lease
A time-limited promise that a replica will not be removed from the view, which lets it serve reads locally. A replica whose lease has expired rejects requests. Without leases, a partitioned replica could serve stale values indefinitely.
n1  serving    epoch 3   lease 340 ms

linearizable, linearizability
A history is linearizable if every operation appears to take effect atomically at some instant between its invocation and its completion. A read that starts after a write has completed must therefore return that value or a newer one, on any node. Keys are checked independently, because a history is linearizable exactly when the history of each key is.
write 9 ──┘ok
                read ──┘ 9      linearizable
                read ──┘ 4      not linearizable: 4 was already overwritten

linearizable-updates, nonlinearizable-updates
The guarantee of a system that orders its writes but serves stale reads: the updates are linearizable, and a read may return any earlier state. A failed comparison counts as a read. It forbids lost updates, such as two successful compare-and-sets from the same value, and reads of values that the key never held. It is checked in addition to a mode's session guarantees.
hermes fuzz --target nats --expect linearizable-updates,monotonic-reads

link, delay
A fault that delays, rate-limits, reorders, duplicates or corrupts the packets between nodes. Most of its shapes use the kernel's netem, so they need network namespaces or containers. TCP hides most of these effects, and the application sees only higher latency.
hermes fuzz --runtime netns --nemesis link:delay

link proxy
A proxy on a connection between two nodes. It can drop, delay and reorder their messages without network namespaces, but only if the nodes connect to the addresses that hermes gives them.
hermes fuzz --runtime process --nemesis messages

livelock, storm
A reason for an unknown verdict: the simulator stopped because messages or timers kept triggering each other while virtual time barely advanced. The run is not invalid, because real nodes may recover once their links are saturated. The summary lists the most frequent events and their nodes.
hermes fuzz --runtime sim --seeds 1..100 --nemesis messages:repeat

log-pattern
An anomaly in which a line of a node's log matches a regular expression given with --log-pattern. It makes the run invalid regardless of the history. Use it for messages that must never appear, such as failed assertions.
hermes fuzz --log-pattern 'assertion|panic'

long-fork
An anomaly in which two transactions observe two independent writes in opposite orders. Parallel snapshot isolation allows it, but snapshot isolation forbids it.
T1: read x → 1, read y → nil
T2: read x → nil, read y → 1   ✘

loss
A fault that drops a percentage of the packets between nodes. TCP retransmits them, so the protocol sees delays and reset connections instead of missing messages. To drop individual messages, use messages:lose.
hermes fuzz --runtime netns --nemesis loss

lost, reset
A reason for an unknown verdict: all members were down at the same time, and none had the data on disk. The replicas then reject every operation with LOST instead of serving an empty store. The command hermes cluster reset accepts the loss and starts again with no data. As an anomaly of a set, queue or log, lost means that an acknowledged element has disappeared. In the run of a test file, a reset is an experiment or a triggered fault that breaks a connection.
hermes fuzz --nodes 3 --nemesis kill:all --option durable=false

lost-object
An anomaly in which every node reports an object that the set-up created, such as a table or a stream, as not found at the end of a run. It is not checked under faults that have a caveat, nor under crashes of a system that does not declare its data durable.
✘ invalid   all nodes have lost an object of the set-up

lost-update, lost update
An anomaly in which two transactions read the same version of a key and both write to it, so that one overwrites the other without seeing it. Snapshot isolation, repeatable read and all stronger models forbid it.
T1: read x → 4, write x 5
T2: read x → 4, write x 6   ✘

maintenance operation, maintenance operations
An administrative task that a target declares, such as a compaction or a checkpoint, which must not affect the data. It reaches rare code, and faults can interrupt it.
hermes fuzz --target etcd --nemesis kill,maintenance

masked, mask, masking, normalization
Before hermes compares the states of two keys, it normalizes them: it renames the key and the ids, sorts lists, and masks times and generated values. A masked value is compared only if all serial runs agree on it, so a bug in such a value can be missed. A pass lists the masked paths. Secrets are masked in another sense: the output and the stored files show *** in their place.
{ "id": 417, "at": "2026-05-01T10:07:31Z" }
{ "id": "<varies>", "at": "<time>" }

member, join, leave, replace
A fault that changes the cluster's membership by removing, adding or replacing a node while the cluster keeps serving. A new replica copies all the data before it serves requests.
hermes fuzz --nemesis member

messages, lose, repeat, reorder
A fault that drops, duplicates, delays or reorders individual messages between replicas. The link proxy injects it above TCP, which would otherwise hide these effects. Several injectable bugs appear only under this fault.
hermes fuzz --nemesis messages

model, models, consistency model, consistency models
The sequential specification of an object, such as a register that returns the last value written. The checker compares the results of concurrent operations with it. The model comes from --model or from the history's header, or is inferred from the operations. A consistency model, in contrast, states which anomalies transactions may show.
hermes check --model cas-register my-history.jsonl

monotonic, nonmonotonic
The checker for counters that are only incremented. An operation that observed a lower value of a key must precede one that observed a higher value. The history is nonmonotonic if these orders contradict each other or real time.
T1: inc x → 2
T2, invoked later: read x → 1   ✘

mutex, lock, fencing token
A lock that at most one client may hold at a time. The mutex workload acquires locks with compare-and-set and gives each holder a higher fencing token. Two simultaneous holders make the history invalid.
hermes fuzz --workload mutex

nemesis, fault, faults
The component that injects faults, such as partitions, pauses and message loss, while the workload runs. Its schedule is derived from the seed before the run starts. Each fault is recorded together with its measured effect.
hermes fuzz --nemesis 'partition:[one-way,bridge],pause'

netns, network namespace
A runtime that gives each node its own Linux network namespace, connected by a bridge, so that faults act on real packets. It needs root or user namespaces. The command hermes doctor reports whether your machine supports it.
hermes fuzz --runtime netns

no-recovery
An anomaly in the run of a test file: an action that succeeded on a fresh key before the faults got only 5xx responses, timeouts or connection errors on fresh keys afterwards, for the whole settling time. The summary quotes the responses and the end of each service's log. Raise settle if the system is allowed to take longer.
✘ invalid   the system did not recover from the faults

no-response
A reason for an unknown verdict: no client could connect, or one type of operation got no response in at least 20 attempts. A compare-and-set mismatch and a denied lock count as responses, but errors and timeouts do not.
? unknown   write never succeeded in 52 attempts (last error: HTTP 404)

no-serial-order
An anomaly in which no serial order of some transactions both respects real time and explains their reads. It can occur even if every pair of those transactions is consistent. Strict serializability forbids it.
✘ invalid   no-serial-order: 3 transactions

not-atomic, atomic, atomicity, difference, differences
A difference from serial runs: two concurrent calls ended as they do in no serial order, or an interrupted call took effect only in part. Only you know whether that is a bug, so the verdict is unknown until the test has the member atomic. With atomic: true it is invalid, and except and ignore accept a difference.
atomic: { except: ['cancel + reject'] }

not-confirmed
A reason for an unknown verdict: the test sets atomic, and a result matched no serial order, but replays neither confirmed nor refuted it. The race may be rare, so run the test again.
hermes fuzz app.hermes.ts --seeds 1..5

not-proved, proved, commit order
Transactions are proved to satisfy a consistency model when hermes finds a commit order that explains every read, or shows that no forbidden cycle can exist. If it finds neither a proof nor an anomaly, the verdict is valid (no anomaly found, not proved). With --require-proof, it is unknown instead.
hermes check txns.edn --expect serializable --require-proof

not-recovered, rejoin
A reason for an unknown verdict: after all faults were healed, a node did not resume serving, no node accepted the final write, or a replica never showed that write. The system may be stuck or merely slow. The summary shows the end of each node's log, and --time-scale lengthens the timeouts.
hermes fuzz --time-scale 4 --keep-on-failure

not-serializable, not-strong-session-serializable, not-snapshot-isolation, not-strong-session-snapshot-isolation, not-strong-snapshot-isolation, not-prefix, not-causal-biswas, not-causal-cerone, not-read-atomic-biswas, not-read-atomic, not-read-committed-biswas, not-monotonic-atomic-view
An anomaly in which some transactions violate the named model, whatever the order of their writes. Reads of registers do not reveal that order, so the evidence lists a forbidden cycle for each possibility. The name is that of the weakest model that these transactions violate.
✘ invalid   not-read-atomic

not-settled
A reason for an unknown verdict: the state that a test file observes was still changing when hermes stopped waiting, or a final read lacked an update on a node that may have lagged. In a test file, raise settle, or lower the rate if the system has a backlog. Remove fields that always change from the result of observe.
settle: '90s'

nothing-to-check, not-applicable
These reasons for an unknown verdict mean that a pass would be meaningless. Either no result in the history could have been wrong (nothing-to-check), or the operations do not suit the checker (not-applicable). Look at the outcomes of the operations, or choose another model or checker.
hermes check --model append-list

NOTMEMBER
The error of a node of the built-in store that is not a member of the cluster at the moment, for example because a partition has cut it off. The operation had no effect, so the error is no anomaly. The node rejoins when it can reach the others.
hermes fuzz --nemesis partition

observation, observations, observe, state
One reading of a key's state by the observe function of a test file, together with the calls on that key. hermes observes a key once it is retired and no call on it is in flight, again at doubling intervals, and after the last fault.
observe: ({ http, key }) => http.get('/orders/' + key)

ok, succeeded
The outcome of an operation that definitely took effect. It is recorded, with the result, after the whole response has been received. Every operation that starts later must reflect it.
{"process":3,"type":"ok","f":"write","key":1,"value":1}

open loop, coordinated omission
A benchmark in which requests are sent on a fixed schedule, whether or not earlier ones have completed. Time spent waiting for a free client counts as latency. Omitting that time, which is called coordinated omission, makes a stalled store look fast.
hermes bench --rate 5000

outage, gap, availability gap, recovery, back
A period during which the clients of a running node are not served. The recovery time is measured from the end of a fault until all nodes serve again. With --verbose, the summary shows both for each kind of fault. In the Hermes protocol, the outage after a crash lasts until the node is suspected and its lease has expired. With --max-outage, a run is invalid if no client of any node was served for that long, excluding the time in which hermes withholds a majority, plus one failover. Without the flag, an outage of more than about 30 s makes the run unknown.
outage       clients of n3 were not served for up to 3.49 s

output, run directory, summary
Each run is recorded in a directory of its own, which holds its plan, its history, the logs of its nodes and an HTML report. The command hermes runs lists them. With --json, a command prints one JSON document instead of its summary.
hermes fuzz --junit hermes.xml --open

panic
An anomaly in which a node logs a panic, a failed assertion or a sanitizer error. It makes the run invalid even if the node keeps running, but a logged Java exception does not. The default patterns cover Go, Rust, the JVM and C, and --panic-pattern replaces them.
✘ invalid   n2 logged a panic

partition
A fault that cuts the links between groups of nodes. Its shapes include halves, one, majority, majorities-ring, bridge, one-way and links. Clients can still reach the nodes on every side of a partition.
hermes cluster partition n1 / n2 n3

pause
A fault that suspends a process with SIGSTOP and later resumes it with SIGCONT. Time passes without the process noticing, which exposes code that acts on outdated information, such as an expired lease.
hermes cluster pause n2 && hermes cluster resume n2

pending, deferred
In the live view of a run, pending events are recorded but not yet checked, because they wait for operations in flight or for the next check. A deferred key can be checked only after the run. Neither affects the verdict, which covers the whole history.
checked 2,316 events, 5 pending, 2 keys deferred

percentile, p99, p50, p95, median
The latency that a given percentage of requests does not exceed, such as 99% for p99 and 50% for the median. High percentiles reveal the slow requests that an average hides. Benchmarks measure latency from the time a request was scheduled, not from the time it was sent.
 ops/s     p50    p99
74,400  8.2 ms  62 ms

phantom, unexpected
An anomaly in which a read returns a value that was never written. The value may be left over from an earlier run, or be a corrupted mix of two writes.
write 3 → ok     write 4 → ok     read → 34   ✘

phantom-row, predicate read, predicate-mismatch, predicate-read-miss
A predicate read selects the rows that match a condition. A phantom is a matching row that such a read omits, although the transaction must come after the one that wrote it. A read must also return only matching rows, and every row whose versions all match.
T1: select room 4 → none, insert room 4
T2: select room 4 → none, insert room 4   ✘ neither transaction can be first

plan
The seed, the options and the schedule of a run, which it stores as plan.json. In the simulator, a plan repeats exactly. On real nodes, the timing differs from run to run.
hermes fuzz --print-plan

power, power loss
A fault that kills nodes and discards the data that they had not synced. Unlike a kill, it reveals a missing fsync. In JSON output, the unrelated field "power" holds the result of the self-check.
hermes fuzz --target etcd --nemesis power:all

preflight
The first phase in the run of a test file. It calls each action once without faults, so that a mistake in the test is not reported as a bug of the application.
hermes fuzz app.hermes.ts

preset, presets, classic, combined, fitted, sweep
A word in --nemesis that gives a run with only episodes. The preset classic has the usual episodes, and sweep uses every tolerated shape in turn, without overlap. The preset fitted repeats a few shapes in overlapping sequences, and combined gives one node several faults in a row.
hermes fuzz --nemesis sweep,kill,partition

process
In a history, a logical client that performs one operation at a time. After an indeterminate operation, the client continues under a new process number, because the old operation may still be running. The word also names the runtime that runs nodes as plain processes on loopback.
with 5 clients, process 3 continues as process 8 after an info event

property, duplicate-id, out-of-bounds, wrong-sum, wrong-echo, no-echo, unique-ids
A condition on a history that is checked in addition to or instead of linearizability, such as "no ID is issued twice". Each property has a checker of the same name, and each workload selects the properties that apply to it.
hermes check --checker unique-ids

protocol, protocols, built-in store, store
The built-in store is the key-value store that hermes tests unless you name another system. It accepts Redis clients, and replicates its data with the protocol that --protocol selects.
hermes fuzz --protocol raft

purge, purges, sweeps
In the Hermes protocol, a view change that keeps all members and frees the records of deleted keys. It increments the epoch, and writes wait briefly for it. The field "sweeps" of INFO counts the purges.
redis-cli -p 7101 info | grep sweeps

race
An experiment that holds one call of an application at a step, while a second call runs on the same key. It finds the bugs in which a call acts on data that has changed since it was read.
! A  is held before this reaches redis: SET KEY 805500005

read-committed, read-uncommitted, monotonic-view, monotonic-atomic-view, monotonic-snapshot-read, cursor-stability, consistent-view, forward-consistent-view, read-atomic
A consistency model in which transactions see only committed writes. It is the default of many databases. Read uncommitted is weaker and forbids only write cycles, whereas models such as monotonic atomic view and cursor stability add further guarantees.
hermes check txns.edn --expect read-committed

read-committed-biswas, read-atomic-biswas, causal-biswas
Read committed, read atomic and causal consistency as defined by Biswas and Enea, and as checked by dbcop, Plume and AWDIT. They respect the order of each client's transactions, so they are stronger than Elle's read-committed, read-atomic and causal-cerone.
hermes check txns.json --expect causal-biswas

recipe, recipes, control, factor, symptom
A few faults, a workload and the server settings that repeat a failure of a real cluster with new seeds. hermes hunt and hermes shrink find one for each symptom, which is a class of anomalies that may have one cause. A control is a recipe without one factor, such as a fault or a setting, which is called needed if the control fails significantly less often.
hermes replay histories/latest/recipe-1 --tries 10

recorder
The component that records the invocation and completion of each operation. Delays in its event loop inflate the recorded latencies, and --verbose reports them if they are significant. Such delays do not affect the order of events or the verdict.
hermes fuzz --verbose

register
An object that holds a single value, which can be read and written. A register that also supports compare-and-set is a cas-register.
hermes fuzz --workload register

relay, relayed
The proxy that hermes puts between an application and its dependencies. It decodes each request, and can hold it or reset its connection. For processes, the relay needs the address of the dependency in a variable. A connection that bypasses the relay or uses TLS has no steps, and makes a pass weak.
env: { REDIS_URL: 'redis://localhost:$REDIS_PORT' }

repeatable-read, update-serializable
A consistency model in which an item that a transaction has read does not change until that transaction ends. It forbids lost updates and dependency cycles over individual items. Some databases use this name for snapshot isolation, which is a different model.
hermes check txns.edn --expect repeatable-read

replayed write
In the Hermes protocol, a replica that waits too long for a write to be validated resends it as if it were the coordinator. This finishes writes whose coordinator has failed. A replay keeps the original timestamp, because a new one could resurrect an overwritten value.
n3: k3 has been Invalid for 20 ms → INV k3 = 9, ts 4.1 (replay)

requirement, requirements
Something that a run must show in order to pass, for example that each kind of fault took effect or that the application recovered. An unmet requirement makes the verdict unknown if you asked for it, and the pass weak if it was a default. The summary says what to change.
hermes fuzz --nemesis partition --allow-missing-faults

RESP
The Redis client protocol, whose versions 2 and 3 the built-in store supports. redis-cli, redis-benchmark and Redis libraries connect without changes, and can use the common commands on strings and collections. Key expiry, scripts and transactions are not supported. Replicas use a separate binary protocol to communicate with each other.
redis-cli -p 7101 set greeting hello

restart
A fault that stops a node with SIGTERM, waits until it has exited, and starts it again on its files. A test file's run restarts each dependency that has a data volume.
faults: [restart('redis')]

RMW, read-modify-write, rmw
A read-modify-write is an operation whose effect depends on the current value, such as compare-and-set, add or append. In the Hermes protocol, a write always wins against a concurrent RMW, and at most one of two concurrent RMWs succeeds. An RMW that loses is retried or reported as aborted.
two concurrent "add 1" operations on 4 must return 5 and 6

rollout
A fault that replaces all pods of a Kubernetes workload, as kubectl rollout restart does. The servers shut down gracefully, and the system is meant to stay available throughout.
faults  4 of 4 took effect: delete, rollout

round, rounds, large-value round, disturbance
One part of a hunt, in which one or more workloads run under one schedule of faults. Each workload of a round is a run with its own history and verdict. On real nodes, it tests one load under one disturbance: a kind of fault, a crash during a maintenance operation, or no fault. A large-value round writes up to 300 MB to a new cluster. In a benchmark, a round is instead one measurement of every store, and --rounds sets their number.
hermes hunt --target etcd --for 10m --verbose

runtime, runtimes, sim, docker
The environment in which the nodes run: plain processes (process), network namespaces (netns), containers (docker) or the simulator (sim). Workloads and checkers are the same in all four. By default, hermes fuzz uses netns if the machine supports it, and process otherwise.
hermes fuzz --runtime process

schedule, schedules
The list of a run's faults with their times, which the seed determines. The command hermes help faults lists the schedules that --nemesis can select.
hermes fuzz --print-plan

seed
The number that determines every random choice in a run, including its operations, keys and fault schedule. A simulated run repeats exactly with the same seed. On real processes the timing varies, so a rare failure may take several attempts to reproduce.
hermes fuzz --seed 7431920

self-check, planted
A test of whether the checker could have detected a problem in a valid history. hermes injects violations, such as stale reads and lost updates, into copies of the history and checks each copy. If the checker misses one, the verdict is unknown. The result appears with --verbose, and in the JSON field "power".
self-check   40 of 40 artificial violations were detected

serial run, serial runs, comparison
A serial run makes some calls of a test file one after the other, on a fresh key and without faults. The comparison uses serial runs as the specification: two concurrent calls must end as in one of their two orders, and an interrupted call as if it had run completely or not at all.
compared     1 of 1 pair and 1 interrupted action with 10 serial runs

server setting, server settings, knobs
A setting of a system that changes how often rare code runs, such as a snapshot interval or an election timeout, but not what the system guarantees. A target declares such settings in its member "knobs", and hermes fuzz and hermes hunt draw them from the seed, unless you pass --no-knobs.
--arg=--snapshot-count=1

serving, served, not-served
A node is serving when it accepts client requests. A Hermes replica must be a member, hold a lease and have all the data to do so. If a key still cannot be read on some node after all faults are healed, the verdict is unknown (not-served).
outage       clients of n3 were not served for up to 2.89 s

session, session-guarantees, read-your-writes, monotonic-reads, monotonic-writes, writes-follow-reads, pram, causal
A session is the sequence of operations of one client. The session guarantees require that a client sees its own writes and never sees older data than before. They also require that other clients see its writes in order, and after the writes that it had read. PRAM and causal consistency each combine several of these guarantees.
hermes check --checker session-guarantees

set-full, set, stable, stale
A checker that tracks each element of a set through all later reads. An element is stale if a read missed it after it was known to exist, and lost if it never appears again. An element is stable once every read includes it.
hermes check --checker set-full

settle, settled, settling
The time that an application may take to finish its background work or to recover. It has two defaults. The comparison with serial runs always waits before it observes a key, so its default is only 5 s. If something seems wrong, such as a false eventually assertion or a failed recovery, hermes waits for up to 60 s. The member settle of a test file replaces both.
settle: '90s'

shape, shapes, kind, kinds, one, minority, majority, rolling, leader, halves
The variant of a fault, written after its kind. A shape usually selects the affected nodes: one, a minority, a majority, the leader, or each node in turn (rolling). For a partition, it selects the links to cut. If you omit the shape, the run draws from those that the system tolerates.
hermes fuzz --nemesis partition:halves,kill:one

shard, shards
A part of a range of seeds that one machine runs. The command hermes merge combines the shards and recomputes the verdict, because a fault that had no effect in one shard may have taken effect in another.
hermes fuzz --runtime sim --seeds 1..600 --shard 2/6 --json > shard-2.json
hermes merge shard-1.json shard-2.json

signature, signatures, known
The name of a failure, which its summary prints and by which hermes hunt groups it: the type of the anomaly, and sometimes a few words about its form. A signature contains no keys, nodes or times, so the runs of one bug usually share it. No command fails on the signatures that the file in --known lists.
lost-event: at the start of a watch

skipped-check
This reason for an unknown verdict means that the run used a custom checker or model that hermes check did not have. hermes never loads code that a history or a run directory names, so pass the file yourself. It may be the file of the workload.
hermes check --checker ./mine.ts

snapshot-isolation, parallel-snapshot-isolation, prefix, causal-cerone, update-atomic
A consistency model in which each transaction reads from one consistent snapshot, and two concurrent transactions cannot both write the same key. It allows write skew. Parallel snapshot isolation is weaker, because transactions may observe independent writes in different orders.
hermes check txns.edn --expect snapshot-isolation

sometimes
The kind of assertion that must hold for at least one observation. It confirms that the run reached a case that the test is meant to cover, such as a rejected request. If it never holds, the verdict is unknown.
sometimes: { 'a request is rejected': ({ failed }) => failed.length > 0 }

stale read, lost write, divergent reads, unclassified
Forms of a nonlinearizable history. A stale read misses a write that completed before the read began. The write is lost if a later update was applied to a state without it, if it stays invisible until the end on every node that serves, or if it is never seen after a crash of all nodes. Divergent reads return two lists, neither of which is a prefix of the other. Any other form is unclassified.
write 9 → ok     read → 4   ✘ stale read     read → 9

stall
The longest time for which updates were waiting and none succeeded on any node, with the fault that coincides with it best. Reads and mismatches do not end a stall, because a node may serve them while it cannot replicate. It does not affect the verdict. In the run of a test file, a stall is instead an experiment that holds a commit for a few seconds.
stall        no update succeeded for 612 ms, during kill one n2

stats, availability
A checker that counts the successful, failed and indeterminate operations of each type. If one type never succeeded, it was not tested, and the verdict is unknown. The availability checker reports the success rate and the longest outage, but never fails a run.
hermes check --checker stats,availability

step, steps
One request of an application to a dependency, with its reply. The experiments and the triggered faults of a test file disturb each step in turn, and --nemesis steps runs only those.
hermes fuzz orders.hermes.ts --nemesis steps

strict-serializable, strong-serializable, serializable
A consistency model in which transactions appear to execute one at a time, in an order that respects real time. Plain serializability does not require the order to respect real time. The prefix strong adds real-time order to other models, and strong-session adds the order of each client's transactions.
hermes check txns.edn --expect serializable

stuck
An anomaly in which a simulated node does not resume serving, a key stays unreadable, or a request without a deadline gets no response, after all faults are healed. The run is invalid, because a slow machine cannot cause this in virtual time. On a real cluster, the same situation makes the verdict unknown.
hermes fuzz --runtime sim --bug no-help

suite, failed-command, suite-incomplete
A test that runs inside the services of a Compose project: commands in any language, and assertions in the code of the system. A violated assertion or a command that does not exit with 0 makes the run invalid. If a part of the suite did not run or its messages were unreadable, the verdict is unknown. docs/guides/suites.md describes the convention.
hermes fuzz --compose compose.yaml --suite

supervisor, holder-gone, holder
The process that starts a cluster's nodes and injects faults into them. If the supervisor is killed during a run, the nodes exit with it and another cluster may reuse their addresses. The run then stops immediately with an unknown verdict (holder-gone), and you should repeat it.
hermes cluster status

suspect, suspects
A possible failure that is not confirmed. In the run of a test file, it is a key that has stopped changing while an eventually assertion is false. It becomes a violation if that lasts for the settling time. In a hunt, it is a run whose system stopped responding, did not recover, or had a crash that a fault may explain.
? suspect: "every job runs" is false for key 7, whose state has stopped changing

target, system, systems
The system under test, which is the built-in store, a third-party database or your own server. The command hermes targets lists the databases that hermes can start by itself. For your own, give a Compose file (hermes help compose), manifests (hermes help kubernetes) or a target file. A target file defines how to start a node, how to detect that it is ready, and how to perform an operation.
hermes fuzz --target ./examples/counter/target.ts

test file, test files
A file that says how to start an application, what its clients do and how to read its state. The command hermes new test writes one to start from.
hermes fuzz seats.hermes.ts

throttle
A fault that starves a process of CPU by pausing it many times per second, as an exhausted container quota does. The node is slow but alive, so failure detectors may or may not suspect it. This exposes timeouts that are too short and leases that are renewed too late.
hermes fuzz --nemesis throttle:one

timestamp, ts
In the Hermes protocol, a version number and a node ID, compared in that order. Each update gets a higher timestamp than any that its coordinator has seen for the key, so all replicas agree on the order of updates. Writes add two to the version and RMWs add one, so a write wins against a concurrent RMW.
4.1 < 4.2 < 5.1

trial, trials
A run on a new cluster that tests whether a plan or a recipe shows a given failure. hermes hunt and hermes shrink use trials to reduce a failure.
hermes replay histories/latest/recipe-1 --tries 10

triggered fault, triggered faults, triggers, timed fault, timed faults, fingerprint
A fault that waits for the next request with a given fingerprint, which is the request without its parameters, under the ordinary load of a test file. It then resets the connection or kills the service. Such faults reach the steps that belong to no single call, such as BEGIN or the work of a scheduler. A timed fault, in contrast, follows the schedule and affects a whole service.
trigger      a reset before "api → db BEGIN"

unfinished
The reason of an unknown verdict on a run that has no results, because it was killed or is still running. Its history can show an anomaly, but it lacks the final reads that a pass needs, so repeat the run.
hermes replay histories/latest

unknown
The verdict when hermes found no anomaly but cannot call the run valid, and the only cause of exit code 2. For example, the check reached a limit, nothing was observed, a fault never took effect, or the cluster did not recover. The summary gives the reason, and docs/guides/unknown.md lists the remedies.
hermes fuzz --unknown-ok

unsupported-call, EOPNOTSUPP
This reason for an unknown verdict means that a node crashed, and its log names the error of a call that the FUSE mount for disk faults does not support, such as hole punching. Select faults that need no mount.
hermes fuzz --target etcd --nemesis partition,kill,pause

updates, update, contended
The operations of a run that changed data. An update contended if another client tried to update the same key while it was in flight. A run without updates is unknown, and one with few is a weak pass.
  updates      106 succeeded, of which 50 contended with another for a key

upgrade, rolling upgrade
A fault that shuts one node down gracefully and starts it on its data with another build. With --upgrade-to, hermes upgrades every node in turn under load, and injects the other faults between those upgrades.
hermes fuzz --target redis --upgrade-to ./src/redis-server

VAL, validate, validation
In the Hermes protocol, the message that announces that every member has a value, so that it may be read. A replica that holds exactly that timestamp marks the key Valid. If a VAL is lost, the replica eventually replays the write.
n1 → n2 n3  VAL k3 ts 4.1

valid
The verdict for a run that passed all its checks. For linearizability, this means that the checker found an order of the operations that explains every response. A run in which nothing was observed is never valid. In the Hermes protocol, Valid is also the state of a key that can be read.
✔ valid   2,000 operations on 10 keys are linearizable

view, membership
The current list of a cluster's members, numbered by an epoch. In the Hermes protocol, a write needs an ACK from every member, so an unresponsive member blocks writes until a new view removes it. A returning replica joins through another view change and then copies the data.
hermes cluster status

wasted
A run of hermes hunt that tested nothing, because its cluster did not start, almost no operation succeeded or its history could not be checked. Wasted runs never count as passes. If there are many, lower --jobs, or run with --verbose to see the causes.
hermes hunt --target etcd --jobs 2 --verbose

watch, lost-event, disordered-event, different-event
A subscription to the changes of some keys. A watcher must receive every change exactly once and in revision order, and the changes of one revision must arrive together. All watchers must see the same changes. A watcher that resumes after a progress notification must not miss any.
hermes fuzz --target etcd --workload watch

watch-log
The checker for the watch workload of Jepsen's etcd test. All watchers of a key must receive the same values in the same order, and that order must match the writes.
hermes check --checker watch-log history.edn

weak
A qualifier of a valid verdict, which means that the check could have missed a violation. The output states the reason. A run is weak if few updates succeeded, its faults were too short, its leader never changed, or an assertion accepted every altered observation. A hunt is weak if it ended before it had tested what the target declares. A history is weak if the self-check could not inject a violation, or if more than 1% of the reads returned nil and were ignored.
hermes fuzz --keys 3 --ops 2000

wgl, search
The classic linearizability search of Wing, Gong and Lowe. It tries every order of the operations that real time allows, and caches the states that it has visited. It works for any model but can take exponential time, so the verdict is unknown if it reaches a limit.
hermes check --algorithm wgl my-history.jsonl

workload, workloads
The generator of a run's client operations, together with the checkers for the resulting history. The default is rmw. The command hermes new workload writes a template for your own.
hermes fuzz --workload append

write-once key, write-once keys
A key that the load writes once and never overwrites, so that a replica that has lost the write keeps showing that.
hermes fuzz --target etcd --verbose

zipf, skew, zipfian
A distribution in which a few keys receive most of the requests. With exponent 1, the nth most popular key is requested 1/n as often as the first. Benchmarks typically use 0.99, as YCSB does, to measure how protocols handle conflicting writes.
hermes bench --key-dist zipf:0.99

zones, zone
A nearly linear algorithm, due to Gibbons and Korach, for checking registers in which no value is written twice. It groups each write with the reads that return its value, and computes the time interval (zone) that the group must occupy. The history is linearizable exactly when each group is internally consistent and no two zones conflict.
checker      14 ms, zones 10 keys
`;

export const WORDS: readonly Word[] = TEXT.trim()
  .split('\n\n')
  .map((entry) => {
    const [spellings = '', means = '', ...example] = entry.split('\n');
    const [word = '', ...also] = spellings.split(', ');
    return { word, ...(also.length > 0 && { also }), means, example: example.join('\n') };
  });

/** Matches the affixes of variants such as `strong-serializable` and `G2-item`, which share the entry of their base term. */
const VARIANT = /^strong-(session-)?|(-(item|process|realtime))+$/g;

/** Returns the entry for any spelling of a term, ignoring case. */
export function wordOf(typed: string): Word | undefined {
  const lower = typed.trim().toLowerCase();
  return find(lower) ?? find(lower.replaceAll(VARIANT, ''));
}

function find(lower: string): Word | undefined {
  return WORDS.find(({ word, also }) =>
    [word, ...(also ?? [])].some((spelling) => spelling.toLowerCase() === lower),
  );
}
