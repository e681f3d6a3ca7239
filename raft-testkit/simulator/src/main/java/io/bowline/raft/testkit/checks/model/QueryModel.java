package io.bowline.raft.testkit.checks.model;

import static io.bowline.raft.testkit.values.ValueText.printable;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.linearizability.Model;
import io.bowline.raft.testkit.service.QueryWorkload;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.service.Served;
import io.bowline.raft.testkit.values.ValueText;
import io.bowline.raft.testkit.workload.SyntheticService;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/// Compares the replies to typed queries with those that the test derives from its model's state.
public final class QueryModel<S, C, R> {
  /// With fewer queries, a service that refuses only some could refuse all by chance.
  public static final int MIN_FAILED_QUERIES = 10;

  /// The queries and their generators' classes, which identify a test across its seeds and replays.
  private static final Set<List<String>> WARNED_TESTS = ConcurrentHashMap.newKeySet();

  private final Simulation simulation;
  private final Model<S, Request<C>, R> model;

  /// The state after the command at each log index, and the initial state at 0.
  private final TreeMap<Long, S> states = new TreeMap<>();

  private final Set<String> answeredQueries = new TreeSet<>();
  private final Map<String, Refusals> refusalsByQuery = new TreeMap<>();

  /// The commands without a date. A query after one has an estimate, which the model lacks.
  private final Set<Long> unpredictable = new TreeSet<>();

  private record Refusals(int count, String lastDetail) {}

  private QueryModel(Simulation simulation, Model<S, Request<C>, R> model) {
    this.simulation = simulation;
    this.model = model;
    states.put(0L, model.initial());
  }

  /// Returns null if no typed query of the service has an expected reply.
  static <C, R> @Nullable QueryModel<?, C, R> of(
      Simulation simulation, Served<C, R> service, @Nullable Model<?, Request<C>, R> model) {
    warnOfUncheckedReads(service);
    return service.typedQueries().stream().anyMatch(query -> query.expected() != null)
        ? new QueryModel<>(simulation, Objects.requireNonNull(model))
        : null;
  }

  /// Refuses a service whose expected replies or time transition have no single state to use.
  public static void requireSupported(Served<?, ?> service) {
    if (service.timeTransition() != null && !hasSingleState(service.model())) {
      String advancing = service.dateTransition() == null ? "advancingTime" : "advancingDate";
      throw noSingleState(
          service.model(),
          (service.resultModels().isEmpty() ? advancing : "completing") + " is set");
    }
    for (QueryWorkload<?, ?> query : service.typedQueries()) {
      if (query.expected() != null && !hasSingleState(service.model())) {
        throw noSingleState(service.model(), query.type() + " has an expected reply");
      }
    }
  }

  static boolean hasSingleState(@Nullable Model<?, ?, ?> model) {
    return model != null && !isKeyed(model);
  }

  static IllegalArgumentException noSingleState(@Nullable Model<?, ?, ?> model, String reason) {
    return new IllegalArgumentException(
        reason
            + ", but the model is "
            + (model == null ? "missing" : "keyed")
            + ": call explainedBy(initial, change, answer), with the whole state as one value");
  }

  private static boolean isKeyed(Model<?, ?, ?> model) {
    return Arrays.stream(model.getClass().getMethods())
        .anyMatch(each -> each.getName().equals("key") && each.getDeclaringClass() != Model.class);
  }

  private static void warnOfUncheckedReads(Served<?, ?> service) {
    List<QueryWorkload<?, ?>> unchecked =
        service.typedQueries().stream()
            .filter(query -> query.next() == null && query.expected() == null)
            .toList();
    if (unchecked.isEmpty() || service.model() == null || service instanceof SyntheticService) {
      return;
    }
    if (WARNED_TESTS.add(
        unchecked.stream()
            .map(query -> query.type() + query.first().getClass().getName())
            .toList())) {
      System.err.println(
          "WARNING: the model does not check the replies to "
              + unchecked.stream().map(QueryWorkload::type).toList()
              + ". Pass the expected reply to reading(...); see docs/guide/testing.md#typed-queries");
    }
  }

  /// Applies the next command, whose reply the model has already accepted.
  void onCommand(long index, Request<C> command, R reply, boolean predictsReads) {
    if (!predictsReads) {
      unpredictable.add(index);
    }
    S after = model.step(states.lastEntry().getValue(), command, reply);
    if (after == null) {
      throw FailureKind.SERVICE.mark(
          simulation.failure(
              "MODEL", "the model modified its old state at " + command + ": return a new state"));
    }
    states.put(index, after);
  }

  /// Checks the outcome of a read whose query has expected replies.
  public <Q, A> void check(
      QueryWorkload<Q, A> query, Q request, ReadMode mode, Outcome<A> outcome) {
    if (outcome instanceof Outcome.Committed<A> done) {
      answeredQueries.add(query.type().name());
      checkReply(query, request, done);
    } else if (outcome instanceof Outcome.NotCommitted<A> refused
        && refused.refusal() instanceof Refusal.Invalid invalid
        && !(mode instanceof ReadMode.Lease)) { // That mode is invalid in a group without leases.
      refusalsByQuery.compute(
          query.type().name(),
          (_, old) -> new Refusals(old == null ? 1 : old.count + 1, invalid.detail()));
    }
  }

  private <Q, A> void checkReply(QueryWorkload<Q, A> query, Q request, Outcome.Committed<A> done) {
    if (unpredictable.contains(states.floorKey(done.index()))) {
      return;
    }
    S state = states.floorEntry(done.index()).getValue();
    String modelResult;
    try {
      A expected = Objects.requireNonNull(query.expected()).apply(state, request);
      if (expected != null && matches(query.type().replies(), expected, done.reply())) {
        return;
      }
      modelResult = "expects " + printable(expected) + ValueText.difference(done.reply(), expected);
    } catch (RuntimeException | AssertionError thrown) {
      modelResult = "the function given to reading(...) threw " + thrown;
    }
    throw FailureKind.SERVICE.mark(
        simulation.failure(
            "MODEL",
            "%s of %s at index %s was answered %s; the model has the state %s and %s"
                .formatted(
                    query.type(),
                    printable(request),
                    done.index(),
                    printable(done.reply()),
                    printable(state),
                    modelResult)));
  }

  /// Compares two replies with `equals`, or by their bytes if they lack it.
  public static <A> boolean matches(Codec<A> codec, A expected, A actual) {
    return expected.equals(actual)
        || (comparableCopy(codec, actual) instanceof Payload bytes
            && bytes.equals(Payload.of(codec.encode(expected))));
  }

  /// Returns a copy of the reply, or its bytes if copies are not equal, as with an array.
  public static <A> Object comparableCopy(Codec<A> codec, A reply) {
    byte[] bytes = codec.encode(reply);
    A copy = codec.decode(ByteBuffer.wrap(bytes));
    return copy.equals(codec.decode(ByteBuffer.wrap(bytes))) ? copy : Payload.of(bytes);
  }

  /// A handler may throw to refuse a read, but if it always does, no reply has been compared.
  public void requireEachQueryAnswered() {
    refusalsByQuery.forEach((query, refusals) -> {
      if (refusals.count >= MIN_FAILED_QUERIES && !answeredQueries.contains(query)) {
        throw FailureKind.SERVICE.mark(
            simulation.failure(
                "QUERIES",
                "every read of '"
                    + query
                    + "' was refused, the last with: "
                    + refusals.lastDetail));
      }
    });
  }
}
