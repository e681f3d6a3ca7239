package io.bowline.raft.testkit.cluster.process;

import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.checks.calls.TypedQueryChecks;
import io.bowline.raft.testkit.checks.model.CommandList;
import io.bowline.raft.testkit.checks.model.QueryModel;
import io.bowline.raft.testkit.engine.Event;
import io.bowline.raft.testkit.engine.Prng;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.service.QueryWorkload;
import io.bowline.raft.testkit.simulation.SimulationFailure;
import io.bowline.raft.testkit.workload.SyntheticService;
import io.bowline.raft.watch.WatchProtocol;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/// Makes the checked typed reads and watches of one process, through its client or its node. Each
/// of the service's [QueryWorkload]s has one call pending at a time.
public final class TypedQueryWorkload {
  private static final long MEAN_PAUSE_NANOS = 150_000_000L;

  private final ServiceRunContext<?, ?> service;
  private final Simulation simulation;
  private final TypedQueryChecks checks;
  private final ProcessLifetime life;
  private final Target target;
  private boolean ended;

  /// The methods that `RaftClient` and `RaftNode` have in common.
  private interface Target {
    <Q, A> CompletableFuture<Outcome<A>> read(QueryType<Q, A> type, Q request, ReadMode mode);

    <Q, A> CompletableFuture<Outcome<A>> await(QueryType<Q, A> type, Q request, Duration maxWait);
  }

  private record ClientTarget(RaftClient<?, ?> client) implements Target {
    @Override
    public <Q, A> CompletableFuture<Outcome<A>> read(
        QueryType<Q, A> type, Q request, ReadMode mode) {
      return client.read(type, request, mode);
    }

    @Override
    public <Q, A> CompletableFuture<Outcome<A>> await(
        QueryType<Q, A> type, Q request, Duration maxWait) {
      return client.await(type, request, maxWait);
    }
  }

  private record NodeTarget(RaftNode<?, ?> node) implements Target {
    @Override
    public <Q, A> CompletableFuture<Outcome<A>> read(
        QueryType<Q, A> type, Q request, ReadMode mode) {
      return node.read(type, request, mode);
    }

    @Override
    public <Q, A> CompletableFuture<Outcome<A>> await(
        QueryType<Q, A> type, Q request, Duration maxWait) {
      return node.await(type, request, maxWait);
    }
  }

  public TypedQueryWorkload(
      ServiceRunContext<?, ?> service, ProcessLifetime life, RaftClient<?, ?> client) {
    this(service, life, new ClientTarget(client));
  }

  public TypedQueryWorkload(
      ServiceRunContext<?, ?> service, ProcessLifetime life, RaftNode<?, ?> node) {
    this(service, life, new NodeTarget(node));
  }

  private TypedQueryWorkload(ServiceRunContext<?, ?> service, ProcessLifetime life, Target target) {
    this.service = service;
    this.simulation = service.simulation();
    this.checks = service.history().typedQueries();
    this.life = life;
    this.target = target;
  }

  /// Starts a script's read, and returns its outcome once that is checked. The first workload that
  /// has expected replies for the query supplies them.
  @SuppressWarnings("unchecked") // A service uses one pair of types for each query name.
  public <Q, A> CompletableFuture<Outcome<A>> read(QueryType<Q, A> type, Q request, ReadMode mode) {
    for (QueryWorkload<?, ?> workload : service.application().typedQueries()) {
      if (workload.expected() != null && workload.type().name().equals(type.name())) {
        return read((QueryWorkload<Q, A>) workload, request, mode);
      }
    }
    return read(new QueryWorkload<>(type, _ -> request, null), request, mode);
  }

  private <Q, A> CompletableFuture<Outcome<A>> read(
      QueryWorkload<Q, A> workload, Q request, ReadMode mode) {
    QueryType<Q, A> type = workload.type();
    service.codecCheck().onRequest(type, request);
    CommandList.Read<Q, A> read = new CommandList.Read<>(workload, request, 0);
    QueryModel<?, ?, ?> model = service.referenceLog().queryModel();
    Consumer<Outcome<A>> modelCheck =
        model == null || workload.expected() == null
            ? _ -> {}
            : outcome -> {
              try {
                model.check(workload, request, mode, outcome);
              } catch (SimulationFailure wrong) {
                long index = ((Outcome.Committed<A>) outcome).index();
                service.onCheckFailed(index, read);
                throw wrong;
              }
            };
    return checks.read(life, read, mode, modelCheck, () -> target.read(type, request, mode));
  }

  /// Starts one watch, and returns its outcome once that is checked.
  public <Q, A> CompletableFuture<Outcome<A>> await(
      QueryType<Q, A> type, Q request, Duration maxWait) {
    service.codecCheck().onRequest(type, request);
    return checks.watch(life, type, request, maxWait, () -> target.await(type, request, maxWait));
  }

  /// Starts the random calls. Half of a synthetic service's runs have none, because steady reads
  /// would hide a lost wake-up elsewhere.
  public void begin(Prng random) {
    if (service.history().isEnded()
        || (service.application() instanceof SyntheticService
            && simulation.random("typed queries").nextBoolean())) {
      return;
    }
    service.application().typedQueries().forEach(workload -> callLater(workload, null, random));
  }

  /// Stops making calls because the node is closing.
  public void end() {
    ended = true;
  }

  private <Q, A> void callLater(
      QueryWorkload<Q, A> workload, @Nullable Followed<Q, A> last, Prng random) {
    simulation.at(
        simulation.now() + random.exponential(MEAN_PAUSE_NANOS),
        new Event(Event.Kind.CLIENT, life) {
          @Override
          public void happen() {
            if (!ended && !service.history().isEnded() && !checks.isEnded()) {
              simulation.run(() -> call(workload, last, random));
            }
          }
        });
  }

  /// A watch's request and reply, from which the next request follows.
  private record Followed<Q, A>(Q request, A reply) {}

  private <Q, A> void call(
      QueryWorkload<Q, A> workload, @Nullable Followed<Q, A> last, Prng random) {
    BiFunction<Q, A, Q> next = workload.next();
    Q request =
        next == null || last == null || random.nextInt(16) == 0
            ? service.generatorModel().generate(() -> workload.first().apply(random))
            : next.apply(last.request(), last.reply());
    // Most watches wait for longer than the run lasts, so that a last read cannot hide a lost
    // notice.
    Duration maxWait =
        random.nextInt(4) == 0 ? Duration.ofMillis(random.nextInt(2_000)) : WatchProtocol.MAX_WAIT;
    CompletableFuture<Outcome<A>> call =
        next == null
            ? read(workload, request, checks.nextMode(random))
            : await(workload.type(), request, maxWait);
    var _ =
        call.thenAccept(outcome ->
            callLater(
                workload,
                outcome.hasReply() ? new Followed<>(request, outcome.orElseThrow()) : null,
                random));
  }
}
