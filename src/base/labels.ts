/**
 * Defines the labels at the left of a summary's lines, together with the explanations that `hermes help LABEL` prints. A
 * summary accepts no other label, so each one has an explanation.
 */

/** The labels below the first line of a run, which say how hermes understood the user's services. */
const HEADLINE = {
  aim: 'The services at which the faults are aimed, if those are not all of them. Change them with --aim.',
  app: 'The services of the application itself. The other services are its dependencies.',
  copied:
    'The paths of this machine that the containers mount. They get copies, so the originals stay unchanged.',
  expects: 'The guarantees that the history is checked for. Change them with --expect.',
  groups:
    'The services that faults may affect. Each pair of braces holds the replicas of one role.',
  spared: 'The services that get no faults and keep all their links. Add more with --spare.',
};

/** The labels that state a verdict's evidence and its limits. */
const VERDICT = {
  'also refuted': 'The stronger consistency models that the anomalies violate as well.',
  always: 'The result of an assertion that must hold for every observation.',
  and: 'The number of further anomalies, which only --json lists, and of each signature that is not shown.',
  anomaly: 'The form of a nonlinearizable history, such as a stale read or a lost write.',
  assertions: "How many of a suite's assertions held, were violated or were not reached.",
  caveat:
    'A limit on what the verdict means, for example that the vendor documents the behaviour that the check rejects.',
  checker: 'The time of the check, and the algorithms that it used.',
  commands: 'The outcomes of each command of a suite.',
  decided: 'How many keys the checker decided before it reached a limit.',
  eventually: 'The result of an assertion that must hold for the last observation of each key.',
  'faults near':
    'The three faults nearest to the lost or missed update or to the wrong response, and others that were active on the node of a conflicting operation. They need not be its cause.',
  'not proved':
    'A requested consistency model that was neither violated nor proved, with the reason.',
  'not reached': 'The assertions and commands of a suite that were never executed.',
  'not checked':
    'The strongest consistency models that the anomalies leave open. They may be violated too, which --expect decides.',
  'not refuted':
    'The requested consistency models, or the strongest ones, that were checked and that no anomaly violates.',
  property: 'The result and the metrics of a property checker, such as set or bank.',
  refuted: 'The requested consistency models that the anomalies violate.',
  resembles:
    'The entries of hermes findings for this system, version and type of anomaly, with their sources. The cause may still be another.',
  'self-check':
    'How many violations that hermes injected into copies of the history the checker detected.',
  signature: 'The name of a failure. Add this line to the file in --known to accept the failure.',
  sometimes: 'The result of an assertion that must hold for at least one observation.',
  violated: 'The assertions of a suite that were violated.',
  weak: 'Why the pass could have missed a violation, and what to change. The exit code is still 0.',
  weakest: 'The weakest consistency models that the anomalies violate.',
};

/** The labels that describe a run. */
const RUN = {
  'crash points':
    'At how many of the distinct disk operations a node was crashed, while running and during recovery.',
  deferred: 'The keys and checkers that could be checked only after the run, with the reasons.',
  detected: 'When, and at which operation, the check during the run found the first violation.',
  effects:
    'The measured effects of disk, power, clock and corruption faults, such as the unsynced bytes that were discarded.',
  errors:
    'The most frequent errors that the clients got, including those of their attempts to connect. Faults cause errors in correct systems too.',
  episodes:
    'The periods in which random faults hit a busy system, and whether one of them removed a leader.',
  exact: 'Whether a replay of a run with --exact was identical, and the command that replays it.',
  executable: "The path and the checksum of the server's executable.",
  faults:
    'The faults that were injected. For a run or a hunt, it also says how many of them took effect. hermes skips a fault that would take down the last node with the data.',
  'final write': 'The node that accepted a write after all faults were healed.',
  handovers: 'How often a new majority served an update and a read after a partition had moved.',
  interrupted:
    'The run was stopped early, so only a part of the planned history exists and was checked.',
  kubernetes: 'How Kubernetes reacted to the faults, for example by restarting a container.',
  leader: 'How often the leader changed.',
  leaders: 'The successive leaders of a run, or the number of leader and view changes in a hunt.',
  'log of': "The end of a node's log, which is shown if the cluster did not recover.",
  longest: 'The duration of the longest effective fault of each kind.',
  maintenance:
    'The maintenance operations, such as compactions, that ran in the background or before faults, and how often they completed.',
  majorities:
    'How many majorities served every key again during the final partitions, each while the other nodes were cut off.',
  'not crashed': 'The disk operations at which no node was crashed.',
  'not removed': 'The resources or data that hermes could not remove. Remove them yourself.',
  'not tested':
    'The faults, settings and checks that the run did not include. The pass says nothing about them. --verbose gives the reasons.',
  exits:
    'The exits of nodes that did not count as crashes, each with the circumstance that excused it.',
  online: 'The progress of the check that runs while the history is being recorded.',
  operations:
    'How many operations or calls succeeded, and the number of final reads, which check every key on every node after all faults were healed. --verbose lists each outcome.',
  outage: 'The longest time for which the clients of a running node were not served.',
  'power loss':
    'The time of the first power loss in a run that did not pass, and how to exempt a system from them.',
  progress: 'How much of the run is complete, and an estimate of the time left.',
  races: 'How often concurrent compare-and-sets expected the same current value.',
  recorder:
    'The event loop delay of hermes itself, which is shown if the machine was busy enough to inflate the latencies.',
  shortfall:
    'The number of operations in --ops, or the rate in --rate, that the run did not reach, or a long outage.',
  skipped: 'The faults or workloads that could not be used, with the reasons.',
  stall: 'The longest time for which updates were waiting and none succeeded.',
  tested: 'The system that was tested, how it ran, and for how long.',
  updates:
    'How many operations changed data, and how many of those overlapped with another update of the same key.',
  upgrade: 'The two versions of a rolling upgrade, and its result on each node.',
  views: "The changes of the built-in store's membership during the run.",
};

/** The labels that only the run of a test file has. */
const APPLICATION = {
  compared:
    'How many pairs of actions, and how many interrupted actions, were compared with serial runs.',
  exempt:
    'The actions and pairs that the test excludes from the comparison, with except in atomic.',
  masked:
    'The paths of the state that were not compared, or only in part, because they hold times or generated values.',
  'not covered':
    'What the experiments, the triggered faults or the comparison left out. A bug there would not have been found.',
  replayed:
    'How often an experiment failed again when hermes repeated it. For an exact run, the first event that differs in the replay.',
  services: 'The faults that took effect on each service, and the services that had none.',
  steps:
    "How many of an application's experiments and triggered faults ran, out of those that hermes derived. For hermes explore, the length of the counterexample.",
  trigger: 'The triggered fault that preceded the failure, and the request that triggered it.',
};

/** The labels of files, and of commands to run next. */
const NEXT = {
  'bug report': 'The command that writes a Markdown report for the maintainers of the system.',
  charts: 'The directory with the charts of the check.',
  diagram: 'The file with the sequence diagram of the smallest run.',
  files: 'Where the files of the run or of its reduction are.',
  help: 'The commands that explain the terms of the verdict.',
  page: 'The HTML page that plays the smallest run.',
  repeat:
    'The command that runs the same test again. On real nodes, the timing and so the verdict may differ.',
  replay: 'The command that repeats the stored plan, or only the experiment that failed.',
  report: 'The HTML report, with the verdict, the evidence and a timeline.',
  shrink: 'The command that reduces the failure to a small example or a recipe.',
  // oxlint-disable-next-line unicorn/no-thenable -- Only a function would make the object a thenable.
  then: 'The commands that inject faults into the new cluster and stop it.',
  try: 'A command or a flag to try next, for example a higher limit if the check reached one.',
  'try next': 'A command or an action to try next.',
};

/** The labels of `hermes check`. */
const CHECK = {
  'fast path':
    'Whether the columnar reader checked the file, or else why not. It affects only the speed.',
  file: 'The history that was checked.',
  note: 'A remark that does not affect the verdict, such as an assumption about the input.',
  'read as':
    "How hermes interpreted another tool's file. Check this line before you trust the verdict.",
  succeeded:
    'How many operations of the history succeeded. A cas that found another value did not.',
};

/** The labels of batches, merged shards and replays. */
const BATCH = {
  'also invalid': 'The command that repeats a further invalid seed.',
  ignored: 'A file that hermes merge did not use, with the reason.',
  missing:
    'The requested kinds of faults that took effect in no run, which makes the verdict unknown.',
  rate: 'The speed of the simulator or of the model checker.',
  recorded: 'The first event of an exact run that differs in the replay, as it was recorded.',
  'replay of': 'The run that was replayed, and its original verdict.',
  'run with': 'The command that runs a missing shard.',
  unknown: 'The reason why a seed has an unknown verdict, and the command that repeats it.',
};

/** The labels of hunts, recipes and `hermes shrink`. */
const HUNT = {
  'by chance': 'The probability that these runs of a recipe would all have passed without a fix.',
  control:
    'How often a recipe failed without one of its factors, such as a fault or a setting, and whether that shows the factor to be needed.',
  details: 'Where to find the failures that the summary only counts.',
  example: 'The explanation of one failure with this signature.',
  fails: 'How often the recipe or the smallest run failed when it was repeated.',
  from: 'The size of the run before it was shrunk.',
  'in common':
    'The workloads, settings and faults that the failed runs share more often than chance explains.',
  jobs: 'For a hunt, how many runs may proceed at once. For a Compose project, the services that run to completion instead of serving.',
  known: 'The file in --known lists the signature, so the failure does not affect the verdict.',
  matches: 'How many of the failed runs the recipe matches.',
  modes: 'The modes of the system that the hunt tried, with the number of runs of each.',
  new: 'The system violated a guarantee or crashed, and --known does not list the signature.',
  'new cluster':
    'Whether a failure on a shared cluster recurred when its workload ran alone on a new one.',
  pairs:
    'How many pairs of a load and a disturbance the hunt has tested. It takes the least tried one first, and --verbose lists the remaining ones.',
  nodes: 'The sizes of cluster that the hunt tried, with the number of runs of each.',
  'not seen': 'A signature that the file in --known lists, but that did not occur.',
  'not shrunk': 'Why the failure could not be reduced.',
  'occurred in': 'How many runs failed with this signature, and when the first one did.',
  recipe: 'The recipe that was replayed, and how often it failed now or before.',
  runs: "How many of the hunt's runs passed, failed, were suspect or were wasted.",
  settings: "The server settings that were used, apart from the system's defaults.",
  shows: "The signatures of the failures that the recipe's runs had.",
  'smallest run': 'The size of the smallest run that failed with this signature.',
  suite: "How many of a suite's assertions and commands the hunt reached.",
  suspect:
    'The system stopped responding, did not recover, or had a crash that a fault may explain. It may be a bug or a slow machine.',
  time: 'How much of its time the hunt has used.',
  to: 'The size of the run after it was shrunk.',
  'to accept': 'How to keep a known failure from affecting the verdict.',
  'triggered by': 'The events that the faults waited for, with the number of runs of each.',
  unexplained: 'The failures that no recipe matches, and why the search for one ended.',
  unpromised:
    'The system violated a guarantee that its vendor does not give, so the failure is not counted as a bug.',
  wasted: 'The causes of the runs that tested nothing.',
  workload: 'The workload of the run or of the recipe.',
  workloads: 'The workloads that the hunt tried, or that the target supports.',
};

/** The labels of `hermes explore` and `hermes bench`. */
const STORE = {
  confirmed: 'A measurement that agrees with the published claim above it.',
  differs: 'A measurement that disagrees with the published claim above it.',
  explored: 'The protocol and the bounds of the model that was explored.',
  source: 'Where the claim above it was published.',
  states: 'The number of states that the model checker visited, and their greatest depth.',
};

/** The labels that only the HTML report and the Markdown report have. */
const REPORTS = {
  address: 'The address that the clients connected to.',
  'check time': 'The time that the check took.',
  checks: 'The checkers that examined the history.',
  clients: 'The outcomes of all operations, and the duration of the run.',
  cluster: 'The nodes or services of the run, and their runtime.',
  hermes: 'The version of hermes that performed the run.',
  images: 'The container images of the services.',
  run: "The name of the run's directory.",
  seed: 'The seed of the run.',
  sha256: "The checksum of the server's executable.",
  system: 'The system that was tested.',
};

export const LABELS = {
  ...HEADLINE,
  ...VERDICT,
  ...RUN,
  ...APPLICATION,
  ...NEXT,
  ...CHECK,
  ...BATCH,
  ...HUNT,
  ...STORE,
  ...REPORTS,
};

/** An empty label continues the previous line. */
export type Label = keyof typeof LABELS | `log of ${string}` | '';

/** Returns the explanation of a label, ignoring case. */
export function explainLabel(typed: string): string | undefined {
  const label = typed
    .trim()
    .toLowerCase()
    .replace(/(?<=^log of) .*/, '');
  return Object.hasOwn(LABELS, label) ? LABELS[label as keyof typeof LABELS] : undefined;
}
