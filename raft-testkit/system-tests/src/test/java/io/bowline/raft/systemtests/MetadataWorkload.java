package io.bowline.raft.systemtests;

import static io.bowline.raft.systemtests.ChaosMonitor.unless;

import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.examples.recipes.MetadataApi;
import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Listing;
import io.bowline.raft.examples.recipes.MetadataApi.Page;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.linearizability.Call;
import io.bowline.raft.testkit.linearizability.HistoryRecorder;
import io.bowline.raft.testkit.linearizability.HistoryText;
import io.bowline.raft.testkit.linearizability.LinearizabilityChecker;
import io.bowline.raft.testkit.linearizability.Models;
import io.bowline.raft.testkit.linearizability.Operation;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;

/// The clients of one group of the metadata service, each with a thread of its own. Two watchers
/// feed a [ChangeStreamChecker]. The writers depend on the kind of group:
///
/// - In a busy group, three writers share a register, and set keys with TTLs. After a fixed number
///   of calls, the register's history is checked for linearizability and a new register takes its
///   place, which bounds the memory and the search.
/// - In a sparse group, one writer sets a TTL, waits for the expiry and then idles. The group
///   therefore quiesces, and only the leader's tick can fire a timer.
///
/// A call may fail only if the group lacked a healthy majority at some time during the call.
final class MetadataWorkload implements AutoCloseable {
  private static final int WRITERS = 3;
  private static final int CALLS_PER_REGISTER = 60;
  private static final int CHANGES_PER_CHECKPOINT = 50;
  private static final String ABSENT = "absent";

  /// Longer than [ChaosMonitor#TIMEOUT], so that a watch that is not woken fails the run.
  private static final Duration WATCH_WAIT = Duration.ofMinutes(5);

  private static final class Register {
    final String key;
    final HistoryRecorder<Call, String> recorder = new HistoryRecorder<>();
    final AtomicInteger finishedCalls = new AtomicInteger();

    /// A recent version, which a compare-and-set expects.
    volatile Version lastSeen;

    int startedCalls; // guarded by the workload

    Register(String key) {
      this.key = key;
      this.lastSeen = new Version(0, key, null);
    }
  }

  private interface Task {
    void run() throws InterruptedException;
  }

  private interface Request<T> {
    Outcome<T> send() throws InterruptedException, ExecutionException;
  }

  private final String group;
  private final MetadataCluster cluster;
  private final ChaosMonitor monitor;
  private final ChangeStreamChecker checker;
  private final List<RaftClient<Command, Result>> clients = new ArrayList<>();
  private final List<Thread> writers = new ArrayList<>();
  private final List<Thread> watchers = new ArrayList<>();
  private final RaftClient<Command, Result> probe;
  private final AtomicLong serial = new AtomicLong();
  private final AtomicLong acknowledgedPuts = new AtomicLong();
  private Register register = new Register("registers/0"); // guarded by this
  private volatile boolean writing = true;
  private volatile boolean closed;

  MetadataWorkload(String group, MetadataCluster cluster, ChaosMonitor monitor) {
    this.group = group;
    this.cluster = cluster;
    this.monitor = monitor;
    this.checker = new ChangeStreamChecker(System::nanoTime, monitor::count);
    this.probe = open(cluster.clientBuilder(group));
  }

  private RaftClient<Command, Result> open(RaftClientBuilder<Command, Result> builder) {
    RaftClient<Command, Result> client = builder.open();
    clients.add(client);
    return client;
  }

  private RaftClient<Command, Result> openReadingFrom(int host) {
    return open(cluster.clientBuilder(group).readFrom(cluster.address(host)));
  }

  void start(Random seeds) throws IOException, InterruptedException {
    awaitWatchers(); // The first call loads the client's classes, which is slow on a busy machine.
    boolean isSparse = group.equals(MetadataCluster.SPARSE_GROUP);
    RaftClient<Command, Result> leaderClient = open(cluster.clientBuilder(group));
    RaftClient<Command, Result> followerClient = openReadingFrom(cluster.size() - 1);
    watchers.add(spawn(() -> watch(leaderClient, "", checker::onChange)));
    watchers.add(
        spawn(() ->
            watch(
                followerClient,
                ChangeStreamChecker.WATCHED_DIRECTORY,
                checker::onDirectoryChange)));
    for (int writer = 0; writer < (isSparse ? 1 : WRITERS); writer++) {
      int id = writer;
      RaftClient<Command, Result> client = openReadingFrom(id);
      Random random = new Random(seeds.nextLong());
      writers.add(
          spawn(
              isSparse
                  ? () -> writeSparsely(client, random)
                  : () -> writeBusily(id, client, random)));
    }
  }

  private Thread spawn(Task task) {
    return Thread.ofPlatform()
        .daemon()
        .name("client of " + group)
        .start(() -> {
          try {
            task.run();
          } catch (Exception | AssertionError e) {
            if (!closed) {
              monitor.fail(new AssertionError("group " + group + ": " + e.getMessage(), e));
            }
          }
        });
  }

  private void watch(RaftClient<Command, Result> client, String directory, Consumer<Version> sink)
      throws InterruptedException {
    long revision = 0;
    while (!closed) {
      Since since = new Since(directory, revision);
      Outcome<Changes> outcome =
          tally("watch calls", () -> client.await(MetadataApi.CHANGES, since, WATCH_WAIT).get());
      if (outcome.hasReply()) {
        Changes changes = outcome.orElseThrow();
        if (changes.forgotten()) {
          throw new AssertionError(
              "watches: the watch of '"
                  + directory
                  + "' stalled at revision "
                  + revision
                  + " until "
                  + changes.revision());
        }
        changes.events().forEach(sink);
        revision = changes.revision();
      }
      Thread.sleep(200);
    }
  }

  private void writeSparsely(RaftClient<Command, Result> client, Random random)
      throws InterruptedException {
    while (writing) {
      putLease(client, random);
      do {
        Thread.sleep(100);
      } while (writing && !checker.isDrained());
      list(client);
      Thread.sleep(random.nextInt(3_000));
    }
  }

  private void writeBusily(int id, RaftClient<Command, Result> client, Random random)
      throws InterruptedException {
    while (writing) {
      int choice = random.nextInt(20);
      if (choice == 0) {
        list(client);
      } else if (choice <= 4) {
        putLease(client, random);
      } else {
        useRegister(id, client, random);
      }
      checker.requireNoOverdueTimer();
      Thread.sleep(random.nextInt(1_200));
    }
  }

  /// Sets a key with a TTL. Half of the puts use a few shared keys, and so renew their timers.
  private void putLease(RaftClient<Command, Result> client, Random random)
      throws InterruptedException {
    String value = nextValue();
    String name = random.nextBoolean() ? value : "shared-" + random.nextInt(4);
    put(
        client,
        new Put(
            ChangeStreamChecker.WATCHED_DIRECTORY + name,
            value,
            random.nextLong(200, 3_000),
            null));
  }

  private void list(RaftClient<Command, Result> client) throws InterruptedException {
    tally(
            "reads",
            () -> client.readAndWait(MetadataApi.LIST, new Page("", null), ReadMode.anyMember()))
        .ifCommitted(checker::onListing);
  }

  private void useRegister(int id, RaftClient<Command, Result> client, Random random)
      throws InterruptedException {
    Register current = startRegisterCall();
    if (random.nextBoolean()) {
      readRegister(
          id,
          client,
          current,
          random.nextBoolean() ? ReadMode.linearizable() : ReadMode.anyMember());
    } else {
      writeRegister(id, client, current, random.nextBoolean());
    }
    if (current.finishedCalls.incrementAndGet() == CALLS_PER_REGISTER) {
      requireLinearizable(current);
      while (writing && !isOk(put(client, new Put(current.key, nextValue(), 1_000L, null)))) {
        Thread.sleep(200);
      }
    }
  }

  private synchronized Register startRegisterCall() {
    if (register.startedCalls == CALLS_PER_REGISTER) {
      register = new Register("registers/" + serial.incrementAndGet());
    }
    register.startedCalls++;
    return register;
  }

  private void readRegister(
      int id, RaftClient<Command, Result> client, Register target, ReadMode mode)
      throws InterruptedException {
    var call = target.recorder.invoked(id, Call.on(target.key, "read"));
    Outcome<Version> outcome =
        tally("reads", () -> client.readAndWait(MetadataApi.GET, target.key, mode));
    if (outcome.hasReply()) {
      call.returned(valueOf(outcome.orElseThrow()));
      target.lastSeen = outcome.orElseThrow();
    } else {
      call.hadNoEffect();
    }
  }

  private void writeRegister(
      int id, RaftClient<Command, Result> client, Register target, boolean isConditional)
      throws InterruptedException {
    // Values are unique, so comparing revisions is the same as comparing values.
    Version expected = target.lastSeen;
    String value = nextValue();
    var call =
        target.recorder.invoked(
            id,
            isConditional
                ? Call.on(target.key, "cas", valueOf(expected), value)
                : Call.on(target.key, "write", value));
    Outcome<Result> outcome =
        put(client, new Put(target.key, value, null, isConditional ? expected.revision() : null));
    if (isOk(outcome)) {
      call.returned(Models.OK);
    } else if (outcome.hasReply() && outcome.orElseThrow().status() == Status.CONFLICT) {
      call.returned(Models.NO);
    } else if (!(outcome instanceof Outcome.Unknown)) {
      call.hadNoEffect();
    }
  }

  private void requireLinearizable(Register finished) {
    List<Operation<Call, String>> history = finished.recorder.history();
    new LinearizabilityChecker<>(Models.compareAndSet(ABSENT))
        .require(history, HistoryText.ofCalls(), cluster.directory().resolve(group + ".history"));
    monitor.count("calls in linearizable histories", history.size());
  }

  private Outcome<Result> put(RaftClient<Command, Result> client, Put put)
      throws InterruptedException {
    checker.onSubmit(put);
    Outcome<Result> outcome = tally("puts", () -> client.submitAndWait(put));
    checker.onOutcome(put, outcome);
    if (isOk(outcome)) {
      acknowledgedPuts.incrementAndGet();
    }
    return outcome;
  }

  private <T> Outcome<T> tally(String calls, Request<T> request) throws InterruptedException {
    long startNanos = System.nanoTime();
    Outcome<T> outcome;
    try {
      outcome = request.send();
    } catch (ExecutionException e) {
      throw new AssertionError("a call threw instead of returning an outcome", e);
    }
    if (cluster.hasHadMajoritySince(group, startNanos)) {
      if (!outcome.hasReply()) {
        throw new AssertionError(
            "one of the " + calls + " failed despite a healthy majority: " + outcome);
      }
      monitor.count("calls that had to succeed");
    }
    if (outcome instanceof Outcome.NotCommitted<T> refused
        && refused.refusal() instanceof Refusal.Invalid) {
      throw new AssertionError("a valid request was refused: " + refused);
    }
    monitor.count(calls + outcome.fold(_ -> " answered", _ -> " refused", _ -> " unknown"));
    return outcome;
  }

  private static boolean isOk(Outcome<Result> outcome) {
    return outcome.hasReply() && outcome.orElseThrow().status() == Status.OK;
  }

  private static String valueOf(Version version) {
    return Objects.requireNonNullElse(version.value(), ABSENT);
  }

  private String nextValue() {
    return "v" + serial.incrementAndGet();
  }

  /// Adds about 48 KB to the log without changing the state, or less if the group is unavailable.
  void growLog() throws InterruptedException {
    Put conflicting = new Put("padding", "x".repeat(6_000), null, Long.MAX_VALUE);
    int written = 0;
    while (written < 8 && probe.submitAndWait(conflicting).hasReply()) {
      written++;
    }
  }

  /// Waits until the writers have had two more puts acknowledged.
  void awaitWrites() throws IOException, InterruptedException {
    long target = acknowledgedPuts.get() + 2;
    monitor.await(
        "writes in group " + group, () -> unless(acknowledgedPuts.get() >= target, checker));
  }

  /// Returns a condition that holds after a further put has been acknowledged and a timer fired.
  ChaosMonitor.Condition progress() {
    long puts = acknowledgedPuts.get();
    long expiries = checker.expiries();
    return () ->
        unless(acknowledgedPuts.get() > puts, "no put is acknowledged; " + checker)
            .or(() -> unless(checker.expiries() > expiries, "no timer fires; " + checker));
  }

  /// Waits until both watches and the leader's publisher have reached the current revision.
  void awaitWatchers() throws IOException, InterruptedException {
    AtomicLong revision = new AtomicLong();
    monitor.await(
        "a read in group " + group,
        () -> {
          Outcome<Listing> outcome = probe.readAndWait(MetadataApi.LIST, new Page("", null));
          outcome.ifCommitted(checker::onListing);
          outcome.ifCommitted(listing -> revision.set(listing.revision()));
          return unless(outcome.hasReply(), outcome);
        });
    String goal = " of group " + group + " to reach revision " + revision;
    monitor.await("the watches" + goal, () -> unless(checker.hasWatched(revision.get()), checker));
    monitor.await(
        "the publisher" + goal,
        () -> {
          Outcome<Long> published = probe.readAndWait(MetadataApi.PUBLISHED, "");
          return unless(published.orElse(-1L) >= revision.get(), published);
        });
  }

  /// Submits a tick, which reveals the revision at a known log index.
  MetadataArchive.Checkpoint checkpoint() throws InterruptedException {
    Outcome<Result> tick = probe.submitAndWait(new MetadataApi.Tick());
    long revision = tick.orElseThrow().revision();
    Since recent = new Since("", Math.max(0, revision - CHANGES_PER_CHECKPOINT));
    return new MetadataArchive.Checkpoint(
        group,
        ((Outcome.Committed<Result>) tick).index(),
        probe.readAndWait(MetadataApi.CHANGES, recent).orElseThrow().events().stream()
            .filter(change -> change.revision() <= revision)
            .toList());
  }

  void stopWriting() {
    writing = false;
  }

  /// After [#stopWriting], checks the remaining calls and waits for all timers.
  void finish() throws IOException, InterruptedException {
    monitor.await(
        "the writers of group " + group + " to stop",
        () ->
            unless(
                writers.stream().noneMatch(Thread::isAlive), "a call has outlasted its timeout"));
    synchronized (this) {
      if (register.startedCalls < CALLS_PER_REGISTER) {
        requireLinearizable(register);
      }
    }
    monitor.await("the last timers of group " + group, () -> unless(checker.isDrained(), checker));
    awaitWatchers();
  }

  @Override
  public void close() {
    closed = true;
    writing = false;
    writers.forEach(Thread::interrupt);
    watchers.forEach(Thread::interrupt);
    clients.forEach(RaftClient::close);
  }
}
