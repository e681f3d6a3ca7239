package io.bowline.raft.testkit;

import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.testkit.checks.calls.CheckedCallHistory;
import io.bowline.raft.testkit.checks.calls.RecordedCall;
import io.bowline.raft.testkit.checks.calls.ServiceRunContext;
import io.bowline.raft.testkit.cluster.SimulatedClient;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.cluster.process.TypedQueryWorkload;
import io.bowline.raft.testkit.cluster.settings.ClientSettings;
import io.bowline.raft.testkit.cluster.settings.NodeSettings;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/// Sends requests to the service in a [SimulatedCluster]. Requests go through the production
/// client, which finds the leader and retries. Use [#at] to call one node directly instead. Not
/// thread-safe.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public final class SimulatedService<C, R> {
  /// A running client or node, with the functions that submit commands and queries to it.
  private record Endpoint<C, R>(
      int slot,
      ProcessLifetime life,
      long timeoutNanos,
      Function<C, CompletableFuture<Outcome<R>>> commands,
      BiFunction<C, ReadMode, CompletableFuture<Outcome<R>>> queries,
      TypedQueryWorkload typed) {}

  private final SimulatedCluster cluster;
  private final ServiceRunContext<C, R> service;
  private final @Nullable NodeId targetNode;

  SimulatedService(
      SimulatedCluster cluster, ServiceRunContext<C, R> service, @Nullable NodeId targetNode) {
    this.cluster = cluster;
    this.service = service;
    this.targetNode = targetNode;
  }

  /// Returns a handle that calls the given node directly, as code in the node's process would.
  public SimulatedService<C, R> at(NodeId node) {
    return new SimulatedService<>(cluster, service, node);
  }

  /// Submits a command and advances time until it commits.
  ///
  /// @return the state machine's reply
  /// @throws AssertionError if the command is rejected or its outcome is unknown
  public R write(C command) {
    return requireCommitted("write " + command, tryToWrite(command));
  }

  /// Like [#write(Object)], for a typed command.
  @SuppressWarnings("unchecked") // A service with plain commands refuses it, which fails the test.
  public <Q, A> A write(CommandType<Q, A> type, Q request) {
    return ((Reply) write((C) type.command(request))).value(type);
  }

  /// Performs a linearizable read, which reflects all previously acknowledged writes.
  ///
  /// @return the state machine's reply
  /// @throws AssertionError if the read fails
  public R read(C query) {
    return requireCommitted("read " + query, tryToRead(query));
  }

  /// Submits a command, advances time until it completes, and returns the outcome. As with
  /// `RaftClient`, a rejected command ends as `NotCommitted`, with the reason in [Refusal.Invalid].
  public Outcome<R> tryToWrite(C command) {
    return outcomeOf(submit(command));
  }

  /// Like [#tryToWrite(Object)], for a typed command.
  @SuppressWarnings("unchecked") // A service with plain commands refuses it.
  public <Q, A> Outcome<A> tryToWrite(CommandType<Q, A> type, Q request) {
    return tryToWrite((C) type.command(request)).map(reply -> ((Reply) reply).value(type));
  }

  /// Starts a linearizable read, advances time until it completes, and returns the outcome.
  public Outcome<R> tryToRead(C query) {
    return tryToRead(query, ReadMode.linearizable());
  }

  /// Starts a read in the given mode, advances time until it completes, and returns the outcome.
  public Outcome<R> tryToRead(C query, ReadMode mode) {
    return outcomeOf(send(new Request<>(query, true), mode));
  }

  /// Submits a command without waiting. The call makes progress whenever the cluster's time
  /// advances.
  public CompletableFuture<Outcome<R>> submit(C command) {
    return send(new Request<>(command, false), ReadMode.linearizable());
  }

  /// Performs a linearizable read of a typed query.
  ///
  /// @return the handler's reply
  /// @throws AssertionError if the read fails
  public <Q, A> A read(QueryType<Q, A> type, Q request) {
    return requireCommitted(
        type + " of " + request, tryToRead(type, request, ReadMode.linearizable()));
  }

  /// Starts a typed read, advances time until it completes, and returns the outcome.
  public <Q, A> Outcome<A> tryToRead(QueryType<Q, A> type, Q request, ReadMode mode) {
    return outcomeOf(startTyped(caller -> caller.read(type, request, mode)));
  }

  /// Starts a watch, like `RaftClient.await`. It makes progress whenever the cluster's time
  /// advances, and [SimulatedCluster#settle] does not wait for it. From its first read on, the test
  /// fails if the query becomes ready without a matching signal.
  ///
  /// ```java
  /// var watch = jobs.await(CHANGES, new Since("jobs/", 0), Duration.ofMinutes(1));
  /// cluster.letPass(Duration.ofSeconds(1));
  /// jobs.write(new Put("jobs/1"));
  /// Changes changes = jobs.outcomeOf(watch).orElseThrow();
  /// ```
  public <Q, A> CompletableFuture<Outcome<A>> await(
      QueryType<Q, A> type, Q request, Duration maxWait) {
    return startTyped(caller -> caller.await(type, request, maxWait));
  }

  private <T> T startTyped(Function<TypedQueryWorkload, T> call) {
    TypedQueryWorkload caller = (targetNode == null ? client() : node(targetNode)).typed;
    List<T> started = new ArrayList<>();
    service.simulation().run(() -> started.add(call.apply(caller)));
    return started.getFirst();
  }

  /// Queries the local state machine of every running node. The replies may be stale, so call
  /// [SimulatedCluster#settle()] before comparing them.
  public List<R> copies(C query) {
    List<Integer> up = new ArrayList<>();
    for (SimulatedNode node : cluster.cluster().nodes()) {
      if (node.isUp()) {
        up.add(node.slot());
      }
    }
    return service.replicas(up).stream().map(copy -> answer(copy, query)).toList();
  }

  private R answer(Replica<C, R> copy, C query) {
    try {
      return copy.query(query);
    } catch (Exception e) {
      throw new IllegalStateException("a replica failed to answer " + query, e);
    }
  }

  private <A> A requireCommitted(String what, Outcome<A> outcome) {
    if (outcome instanceof Outcome.Committed<A> done) {
      return done.reply();
    }
    throw new AssertionError(
        cluster.cluster().simulation().withExceptionMessages(what + " ended with " + outcome));
  }

  /// Advances time until a call from [#submit] or [#await] completes.
  ///
  /// @throws AssertionError if that takes longer than a healthy cluster needs to recover
  public <A> Outcome<A> outcomeOf(CompletableFuture<Outcome<A>> call) {
    cluster.await("answer", call::isDone);
    return call.join();
  }

  private CompletableFuture<Outcome<R>> send(Request<C> request, ReadMode mode) {
    Endpoint<C, R> endpoint = targetNode == null ? client() : node(targetNode);
    CheckedCallHistory<C, R> history = service.history();
    CompletableFuture<Outcome<R>> result = new CompletableFuture<>();
    service
        .simulation()
        .run(() -> {
          long serial = history.calls().size() + 1L;
          RecordedCall<C> call = history.invoked(endpoint.slot, request, serial, mode);
          call.setTimeout(endpoint.timeoutNanos);
          CompletableFuture<Outcome<R>> future = call.send(endpoint.commands, endpoint.queries);
          history.sent(call);
          var _ =
              future.whenComplete((outcome, thrown) -> {
                if (!endpoint.life.isDead()) {
                  history.returned(call, outcome, thrown);
                  result.complete(outcome);
                }
              });
        });
    return result;
  }

  // The cast is safe because the client was created with this service's types.
  @SuppressWarnings("unchecked")
  private Endpoint<C, R> client() {
    SimulatedClient<C, R> machine = (SimulatedClient<C, R>) cluster.cluster().clients().getFirst();
    RaftClient<C, R> client = machine.client();
    ProcessLifetime life = machine.life();
    if (client == null || life == null || life.isDead()) {
      throw new IllegalStateException("the client is not running");
    }
    long timeout = ClientSettings.MAX_CALL_NANOS;
    return new Endpoint<>(
        machine.slot(),
        life,
        timeout,
        client::submit,
        client::query,
        new TypedQueryWorkload(service, life, client));
  }

  // The cast is safe because the node was created with this service's types.
  @SuppressWarnings("unchecked")
  private Endpoint<C, R> node(NodeId id) {
    SimulatedNode machine = cluster.cluster().node(cluster.cluster().slot(id));
    RaftNode<C, R> node = (RaftNode<C, R>) machine.node();
    ProcessLifetime life = machine.life();
    if (node == null || life == null) {
      throw new IllegalStateException(id + " is not running");
    }
    long timeout = NodeSettings.PROPOSAL_TIMEOUT.toNanos();
    return new Endpoint<>(
        machine.slot(),
        life,
        timeout,
        node::propose,
        node::read,
        new TypedQueryWorkload(service, life, node));
  }
}
