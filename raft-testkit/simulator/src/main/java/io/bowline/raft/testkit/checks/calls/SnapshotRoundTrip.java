package io.bowline.raft.testkit.checks.calls;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.DurableState;
import io.bowline.raft.QueryableStateMachine;
import io.bowline.raft.Snapshottable;
import io.bowline.raft.StateSnapshot;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.StateRecord;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.checks.model.QueryModel;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessDied;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.ClientCall;
import io.bowline.raft.testkit.service.QueryWorkload;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.IntStream;

/// Tests a service's `snapshot()` and `restore()` outside the cluster, because the nodes of a short
/// run may never need a snapshot.
///
/// A new state machine applies some of the run's commands, takes a snapshot, and applies the
/// remaining commands. An isolated snapshot is written only after those. The snapshot is then
/// restored in these ways. Each adds one difficulty to those before it, so that a failure can name
/// the mistake.
///
/// 1. Into an empty machine.
/// 2. Into the original, whose queries have filled any cache.
/// 3. From a stream that returns short reads.
/// 4. Through a second snapshot, which is taken directly after a restore.
/// 5. Over the remains of a later snapshot's restore, which is interrupted at several offsets.
///
/// Each restored machine must repeat the original's replies, query results and hashes. Snapshot
/// bytes are not compared, because equal states may be encoded differently. Of the typed queries,
/// only those with expected replies are asked, because the replies of others may have no fixed
/// order.
public final class SnapshotRoundTrip<C, R> {
  private static final int MAX_COMMANDS = 200;
  private static final int MAX_QUERIES = 50;

  /// A restore is interrupted at its first and last byte, and between this many equal parts.
  private static final int RESTORE_PARTS = 4;

  /// The longest read that is never short, so that one read of a small, fixed state passes.
  private static final int SHORT_READ_BYTES = 16;

  /// The checks that a node can fail after a wrong restore.
  private static final Set<String> SYMPTOMS =
      Set.of("STATE_MACHINE_EQUALITY", "MODEL", "LINEARIZABLE");

  private static final String CAPTURE_ALL =
      "snapshot() must capture all state, unaffected by later commands if it is isolated,"
          + " and restore() must replace all state";
  private static final String REPLACE_ALL =
      "restore() must replace all state, and clear every cache, such as that of a query's reply";
  private static final String READ_FULLY =
      "The stream returned short reads, as a node's does in a large snapshot: restore() must use"
          + " readFully or readNBytes, and rely on neither a single read() nor available()";
  private static final String CAPTURE_RESTORED =
      "This snapshot was taken after a restore. Either restore() keeps some of the old state, or"
          + " snapshot() reads a collection that restore() has replaced";

  /// A reply, query result or state hash of a state machine. Only `value` is compared; the
  /// description is for failure messages.
  private record Observation(String description, Object value) {}

  private record TypedQuery<Q, A>(QueryType<Q, A> type, Q request) {
    static <Q, A> TypedQuery<Q, A> generate(QueryWorkload<Q, A> workload, Prng random) {
      return new TypedQuery<>(workload.type(), workload.first().apply(random));
    }

    Observation ask(List<QueryType.Handler<?, ?>> handlers) {
      String asked = type + " of " + printable(request) + " -> ";
      for (QueryType.Handler<?, ?> handler : handlers) {
        A reply = TypedQueryChecks.answerDirectly(handler, type, request);
        if (reply != null) {
          return new Observation(
              asked + printable(reply), QueryModel.comparableCopy(type.replies(), reply));
        }
      }
      return new Observation(asked + "refused", Refusal.class);
    }
  }

  private final Simulation simulation;
  private final Served<C, R> application;
  private final List<ClientCall<C, R>> commands;
  private final List<ClientCall<C, R>> queries;
  private final Set<TypedQuery<?, ?>> typedQueries = new LinkedHashSet<>();

  /// A node fetches the handlers only once, so they must stay valid across a restore.
  private final IdentityHashMap<Replica<C, R>, List<QueryType.Handler<?, ?>>> handlers =
      new IdentityHashMap<>();

  /// The timestamp that the state machine sees with each command. The timestamps never decrease.
  private final long[] times;

  /// The state machines' clock: the timestamp of the last command in the state being examined.
  private long clockNanos;

  private SnapshotRoundTrip(ServiceRunContext<C, R> service) {
    simulation = service.simulation();
    application = service.application();
    List<ClientCall<C, R>> calls =
        service.calls().stream()
            .filter(call -> call.ending() == ClientCall.Ending.ACKNOWLEDGED)
            .sorted(Comparator.comparingLong(ClientCall::index))
            .toList();
    commands = calls.stream().filter(call -> !call.request().query()).limit(MAX_COMMANDS).toList();
    queries = calls.stream().filter(call -> call.request().query()).limit(MAX_QUERIES).toList();
    Prng random = simulation.random("round trip queries");
    for (QueryWorkload<?, ?> workload : application.typedQueries()) {
      if (workload.expected() != null) {
        for (int i = 0; i < MAX_QUERIES; i++) {
          typedQueries.add(
              service.generatorModel().generate(() -> TypedQuery.generate(workload, random)));
        }
      }
    }
    times = new long[commands.size()];
    long time = 0;
    for (int i = 0; i < times.length; i++) {
      time = Math.max(time, commands.get(i).askedNanos());
      times[i] = time;
    }
  }

  /// Fails the run if a restored snapshot behaves differently from the state that it was taken of.
  public static <C, R> void check(ServiceRunContext<C, R> service) {
    if (!service.hasSnapshots()) {
      return;
    }
    SnapshotRoundTrip<C, R> check = new SnapshotRoundTrip<>(service);
    // The empty state shows whatever a restore keeps, even if the commands reuse a few keys.
    int count = check.commands.size();
    for (int split : IntStream.of(count / 2, count, 0).distinct().toArray()) {
      try {
        check.run(split);
      } catch (SimulationFailure failure) {
        throw failure;
      } catch (Exception | AssertionError thrown) {
        throw check.failure(split, "could not be written, restored or used: " + thrown, thrown);
      }
      service.count(StatePersistenceCoverage.SERVICE_ROUND_TRIP);
    }
  }

  /// Returns the failure of a run in which a node has restored a snapshot. A wrong restore shows
  /// there only as a wrong reply or state, so this adds the round trip's finding, if it has one.
  public static SimulationFailure explain(SimulationFailure seen, ServiceRunContext<?, ?> service) {
    if (!SYMPTOMS.contains(seen.check()) || FailureKind.of(seen) != FailureKind.SERVICE) {
      return seen;
    }
    try {
      check(service);
      return seen;
    } catch (SimulationFailure cause) {
      String text = detail(seen) + ". A node had restored a snapshot, so this may be the cause: ";
      SimulationFailure both = service.simulation().failure(seen.check(), text + detail(cause));
      both.addSuppressed(seen);
      return FailureKind.SERVICE.mark(both);
    }
  }

  /// Returns the message without the check, step and seed that it starts with.
  private static String detail(SimulationFailure failure) {
    return String.valueOf(failure.getMessage()).split(": ", 2)[1];
  }

  private void run(int split) throws Exception {
    Replica<C, R> original = withClock(application.replica());
    original.apply(new Batch(0, split, new ArrayList<>()));
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    List<Observation> expected = null;
    try (StateSnapshot snapshot = ((Snapshottable) original).snapshot()) {
      if (original instanceof DurableState || snapshot.isIsolated()) {
        expected = continueFrom(split, original);
      }
      snapshot.writeTo(bytes);
    }
    if (expected == null) {
      expected = continueFrom(split, original);
    }
    byte[] snapshot = bytes.toByteArray();
    Comparison comparison = new Comparison(split, expected);
    Replica<C, R> other = withClock(application.replica());
    comparison.restore(new ByteArrayInputStream(snapshot), other, "an empty", CAPTURE_ALL);
    comparison.restore(new ByteArrayInputStream(snapshot), original, "a used", REPLACE_ALL);
    comparison.restore(new ShortReadStream(snapshot), other, "a used", READ_FULLY);

    byte[] later = snapshotOf(original);
    ((Snapshottable) original).restore(new ByteArrayInputStream(snapshot));
    byte[] second = snapshotOf(original);
    comparison.restore(new ByteArrayInputStream(second), other, "a used", CAPTURE_RESTORED);

    Replica<C, R> target = original;
    for (int part = 0; part <= RESTORE_PARTS; part++) {
      int offset = (int) (Math.max(0, later.length - 1L) * part / RESTORE_PARTS);
      boolean crashes = target instanceof DurableState && part % 2 == 0;
      target = interruptRestore(target, new FailingStream(later, offset, crashes));
      String kind = "a partly restored (" + offset + " of " + later.length + " bytes)";
      comparison.restore(new ByteArrayInputStream(snapshot), target, kind, REPLACE_ALL);
    }
    if (target instanceof DurableState durable) {
      requireStoreWorks(durable);
    }
  }

  /// Attaches a clock, as a node does, because an invariant or a query may read the time.
  private Replica<C, R> withClock(Replica<C, R> replica) {
    if (replica instanceof QueryableStateMachine<?, ?> state) {
      state.attachClock(() -> clockNanos);
    }
    return replica;
  }

  private byte[] snapshotOf(Replica<C, R> replica) throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    try (StateSnapshot snapshot = ((Snapshottable) replica).snapshot()) {
      snapshot.writeTo(bytes);
    }
    return bytes.toByteArray();
  }

  /// A node calls `store` only around a restore, so a short run may never do so.
  private void requireStoreWorks(DurableState durable) throws Exception {
    byte[] key = {'s', 'i', 'm'};
    durable.store(List.of(StateRecord.put(key, key)));
    if (durable.stored().stream().noneMatch(record -> Arrays.equals(record.key(), key))) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "DURABLE_STATE", "stored() does not return a record that was passed to store()"));
    }
  }

  /// Returns the state machine that a node would use after the restore has failed.
  private Replica<C, R> interruptRestore(Replica<C, R> target, FailingStream stream)
      throws Exception {
    try {
      ((Snapshottable) target).restore(stream);
    } catch (Exception | ProcessDied thrown) {
      if (!stream.failed) {
        throw thrown;
      }
    }
    Replica<C, R> recovered = stream.crashes ? target.recoverAfterCrash() : null;
    Replica<C, R> next = recovered == null ? target : withClock(recovered);
    if (next instanceof DurableState durable) {
      var _ = durable.stored(); // a node calls it on the partial state too
    }
    return next;
  }

  /// The start of a snapshot, followed by a read error or by the death of the process.
  private static final class FailingStream extends InputStream {
    private final ByteArrayInputStream prefix;
    final boolean crashes;
    boolean failed;

    FailingStream(byte[] snapshot, int length, boolean crashes) {
      this.prefix = new ByteArrayInputStream(snapshot, 0, length);
      this.crashes = crashes;
    }

    @Override
    public int read() throws IOException {
      failAtEnd();
      return prefix.read();
    }

    @Override
    public int read(byte[] into, int offset, int length) throws IOException {
      failAtEnd();
      return prefix.read(into, offset, length);
    }

    private void failAtEnd() throws IOException {
      if (prefix.available() == 0) {
        failed = true;
        if (crashes) {
          throw new ProcessDied();
        }
        throw new IOException("the simulator interrupted this restore");
      }
    }
  }

  /// Reads short and reports nothing as available, as a node's stream does at the end of each
  /// chunk. A subclass of `ByteArrayInputStream` would not do: its `readNBytes` reads only once,
  /// and its `available` lets a `BufferedInputStream` hide the short reads.
  private static final class ShortReadStream extends InputStream {
    private final ByteArrayInputStream all;

    ShortReadStream(byte[] snapshot) {
      this.all = new ByteArrayInputStream(snapshot);
    }

    @Override
    public int read() {
      return all.read();
    }

    @Override
    public int read(byte[] into, int offset, int length) {
      return length == 0 ? 0 : all.read(into, offset, Math.min(length, SHORT_READ_BYTES));
    }
  }

  /// Compares restored machines with the original, as it went on from its snapshot.
  private final class Comparison {
    private final int split;
    private final List<Observation> expected;

    Comparison(int split, List<Observation> expected) {
      this.split = split;
      this.expected = expected;
    }

    void restore(InputStream snapshot, Replica<C, R> target, String kind, String remedy) {
      String restored = "was restored into " + kind + " state machine";
      List<Observation> actual;
      try {
        ((Snapshottable) target).restore(snapshot);
        actual = continueFrom(split, target);
      } catch (SimulationFailure failure) {
        throw failure;
      } catch (Exception | AssertionError thrown) {
        throw failure(split, restored + ", which threw " + thrown + ". " + remedy, thrown);
      }
      for (int i = 0; i < expected.size(); i++) {
        if (!actual.get(i).value().equals(expected.get(i).value())) {
          String difference =
              expected.get(i).description() + ", but got " + actual.get(i).description();
          throw failure(split, restored + ". Expected " + difference + ". " + remedy);
        }
      }
    }
  }

  private List<Observation> continueFrom(int split, Replica<C, R> replica) throws Exception {
    List<Observation> observed = new ArrayList<>();
    clockNanos = split == 0 ? 0 : times[split - 1];
    replica.checkInvariant();
    askQueries(replica, observed);
    long hash = replica.stateHash();
    observed.add(new Observation("state hash " + hash, hash));
    replica.apply(new Batch(split, commands.size(), observed));
    // These reads also fill any cache, which the next restore must clear.
    askQueries(replica, observed);
    return observed;
  }

  private void askQueries(Replica<C, R> replica, List<Observation> observed) {
    for (ClientCall<C, R> query : queries) {
      try {
        observed.add(observe(query, replica.query(copyOfRequest(query))));
      } catch (Exception refused) { // A query may throw, for example for a key that is absent.
        String type = refused.getClass().getName();
        observed.add(new Observation(query.request() + " -> " + refused, type.hashCode()));
      }
    }
    if (replica instanceof QueryableStateMachine<?, ?> state) {
      for (TypedQuery<?, ?> query : typedQueries) {
        observed.add(query.ask(handlers.computeIfAbsent(replica, _ -> state.queryHandlers())));
      }
    }
  }

  /// Returns a fresh copy of the call's request. Each state machine needs its own, as on a real
  /// node, because it may keep and modify the object.
  private C copyOfRequest(ClientCall<C, R> call) {
    Codec<C> codec = application.commands();
    return codec.decode(ByteBuffer.wrap(codec.encode(call.request().value())));
  }

  private Observation observe(ClientCall<C, R> call, R reply) {
    return new Observation(
        printable(call.request()) + " -> " + printable(reply),
        simulation.checksum(application.replies().encode(reply)));
  }

  private SimulationFailure failure(int split, String problem, Throwable thrown) {
    SimulationFailure failure = failure(split, problem);
    failure.addSuppressed(thrown);
    return failure;
  }

  private SimulationFailure failure(int split, String problem) {
    return FailureKind.SERVICE.mark(
        simulation.failure(
            "SNAPSHOT_IS_STATE", "a snapshot taken after " + split + " commands " + problem));
  }

  /// Presents a range of the run's commands to a state machine as one committed batch, and records
  /// the replies.
  private final class Batch implements CommittedBatch<C, R> {
    private final int end;
    private final List<Observation> replies;
    private int position;

    Batch(int start, int end, List<Observation> replies) {
      this.position = start - 1;
      this.end = end;
      this.replies = replies;
    }

    @Override
    public boolean next() {
      if (++position >= end) {
        return false;
      }
      clockNanos = times[position];
      return true;
    }

    @Override
    public long index() {
      // A database that can hold writes also asks after the last command.
      return end == 0 ? 1 : commands.get(Math.min(position, end - 1)).index();
    }

    @Override
    public long timeNanos() {
      return times[position];
    }

    @Override
    public C command() {
      return copyOfRequest(commands.get(position));
    }

    @Override
    public void reply(R reply) {
      replies.add(observe(commands.get(position), reply));
    }
  }
}
