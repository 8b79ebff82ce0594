/**
 * The agent that injects faults from inside a pod. It is written in Perl, which the base image contains, because Node
 * cannot call ptrace, and because an agent's memory counts against the limit of the pod under test.
 *
 * A request is a line of hex-encoded, comma-separated words. The response is `ok` or `error` and a hex-encoded text. When
 * stdin closes or the lease expires, the agent heals its faults and exits.
 */
import { DEVICE, ROOT } from '../../netns/shaping.ts';

/** Increment this when the script or the tunnel changes, so that an outdated image is rejected. */
export const AGENT_VERSION = '1';
export const AGENT_PATH = '/opt/hermes/agent.pl';
export const DEFAULT_AGENT_IMAGE = `localhost/hermes-agent:${AGENT_VERSION}`;
export const LEASE_SECONDS = 30;

export const AGENT_SCRIPT = String.raw`
my ($role) = @ARGV;
my ($SEIZE, $INTERRUPT, $SETOPTIONS, $EXITKILL) = (0x4206, 0x4207, 0x4200, 0x100000);
my ($tracer, $orders);
$| = 1;

sub slurp { open(my $file, '<', $_[0]) or return ''; local $/; scalar <$file> }
sub list_ids { opendir(my $directory, $_[0]) or return; map { $_ + 0 } grep { /^\d+$/ } readdir $directory }
sub has_state { slurp("/proc/$_[0]/status") !~ /^State:\s+[^\s$_[1]]/m }

# The number of the system call depends on the machine type in the ELF header: x86-64 or AArch64.
open(my $elf, '<', $^X);
read($elf, my $header, 20);
my $PTRACE = { 62 => 101, 183 => 117 }->{ unpack 'x18 v', $header };

sub run {
  my ($input, @argv) = @_;
  pipe(my $stdin, my $writer);
  pipe(my $reader, my $stderr);
  unless (open(OUTPUT, '-|') // die "fork: $!\n") {
    open(STDIN, '<&', $stdin);
    open(STDERR, '>&', $stderr);
    exec { $argv[0] } @argv or print STDERR $!;
    exit 127;
  }
  close $_ for $stdin, $stderr;
  print $writer $input;
  close $writer;
  my ($output, $errors) = (join('', <OUTPUT>), join('', <$reader>));
  close OUTPUT or die "@argv: $errors\n";
  $output;
}

# If the pod shares one PID namespace, its first process is the sandbox's, and the other agents are visible too.
sub list_processes {
  grep { !has_state($_, 'ZX') && ($_ != 1 || $role ne 'shared') && slurp("/proc/$_/cmdline") !~ m{${AGENT_PATH}} }
    list_ids('/proc');
}

# The first process of a PID namespace ignores SIGSTOP and SIGKILL from within, but a tracer can stop and kill it.
sub stop_threads {
  my %seen;
  defined $PTRACE or die "this processor is not supported\n";
  while (my @threads = grep { !$seen{$_}++ } map { list_ids("/proc/$_/task") } list_processes()) {
    for my $thread (@threads) {
      my $error = syscall($PTRACE, $SEIZE, $thread + 0, 0, 0) ? "$!" : '';
      die "cannot trace thread $thread: $error\n" if $error && !has_state($thread, 'ZX');
      syscall($PTRACE, $INTERRUPT, $thread + 0, 0, 0);
    }
    for (my $tries = 0; grep { !has_state($_, 'tDZX') } @threads; $tries++) {
      $tries < 2000 or die "the threads did not stop\n";
      select(undef, undef, undef, 0.005);
    }
  }
  %seen or die "no process of the container is visible\n";
  keys %seen;
}

# The threads resume when the tracer exits, for whatever reason.
sub pause {
  return if $tracer;
  pipe(my $inbox, $orders);
  unless (open($tracer, '-|') // die "fork: $!\n") {
    $SIG{TERM} = 'DEFAULT';
    close $orders;
    my @threads = eval { stop_threads() };
    print $@ || "\n";
    if (<$inbox>) { syscall($PTRACE, $SETOPTIONS, $_ + 0, 0, $EXITKILL) for @threads }
    exit;
  }
  my $error = <$tracer>;
  if ($error ne "\n") { release(); die $error }
}

sub release {
  return unless $tracer;
  print $orders @_;
  close $_ for $orders, $tracer;
  undef $tracer;
}

sub heal {
  release();
  return if $role ne 'network';
  eval {
    my $saved = run('', qw(iptables-save -t filter));
    my @lines = ((map { "-D $_" } $saved =~ /^-A (\w+ -j HERMES-\S+)$/mg), map { ("-F $_", "-X $_") } $saved =~ /^:(HERMES-\S+)/mg);
    run(join("\n", '*filter', @lines, "COMMIT\n"), qw(iptables-restore --noflush --wait 5)) if @lines;
  };
  eval { run('', qw(tc qdisc del dev ${DEVICE} root)) if run('', qw(tc qdisc show dev ${DEVICE})) =~ /htb ${ROOT} root/ };
}

my %calls = (
  version => sub { '${AGENT_VERSION}' },
  yama => sub { slurp('/proc/sys/kernel/yama/ptrace_scope') },
  user => sub { join ' ', slurp('/proc/' . (list_processes())[0] . '/status') =~ /^[UG]id:\s+(\d+)/mg },
  self => sub { join ' ', $<, $( + 0 },
  run => \&run,
  pause => \&pause,
  resume => sub { release() },
  kill => sub { pause(); release("kill\n") },
);

$SIG{PIPE} = 'IGNORE';
$SIG{$_} = sub { heal(); exit } for qw(ALRM TERM);
# A previous agent may have been killed before it could heal.
heal();
alarm ${LEASE_SECONDS};
while (my $line = <STDIN>) {
  alarm ${LEASE_SECONDS};
  chomp $line;
  my ($name, @words) = map { pack 'H*', $_ } split /,/, $line, -1;
  my $result = eval { $calls{$name}->(@words) };
  print $@ ? 'error ' : 'ok ', unpack('H*', $@ || $result), "\n";
}
heal();
`;
