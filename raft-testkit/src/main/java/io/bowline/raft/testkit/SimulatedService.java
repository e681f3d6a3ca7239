package io.bowline.raft.testkit;

import io.bowline.raft.RaftNode;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.testkit.checks.CheckedCallHistory;
import io.bowline.raft.testkit.checks.RecordedCall;
import io.bowline.raft.testkit.checks.ServiceRunContext;
import io.bowline.raft.testkit.cluster.ClientSettings;
import io.bowline.raft.testkit.cluster.ServedGroup;
import io.bowline.raft.testkit.cluster.SimulatedClient;
import io.bowline.raft.testkit.cluster.SimulatedNode;
import io.bowline.raft.testkit.service.Replica;
import io.bowline.raft.testkit.service.Request;
import io.bowline.raft.testkit.simulation.Life;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The service of a {@link SimulatedCluster}, as a client sees it: the client that ships looks for
 * the leader and asks again by itself. {@link #at} asks one node instead, which does neither.
 *
 * @param <C> the commands and queries
 * @param <R> the replies
 */
public final class SimulatedService<C, R> {
  /** One way to ask: a living process, and its calls for commands and for queries. */
  private record Way<C, R>(
      int slot,
      Life life,
      long timeoutNanos,
      Function<C, CompletableFuture<Outcome<R>>> commands,
      BiFunction<C, ReadMode, CompletableFuture<Outcome<R>>> queries) {}

  private final SimulatedCluster cluster;
  private final ServiceRunContext<C, R> service;
  private final @Nullable NodeId asked;

  SimulatedService(
      SimulatedCluster cluster, ServiceRunContext<C, R> service, @Nullable NodeId asked) {
    this.cluster = cluster;
    this.service = service;
    this.asked = asked;
  }

  /** The same service, asked at that node only, as by code that runs beside it. */
  public SimulatedService<C, R> at(NodeId node) {
    return new SimulatedService<>(cluster, service, node);
  }

  /**
   * Writes, and waits until that is committed.
   *
   * @return the state machine's reply
   * @throws AssertionError if it was refused, or nobody knows whether it took effect
   */
  public R write(C command) {
    return reply("write " + command, tryToWrite(command));
  }

  /**
   * Reads the newest state: everything that was acknowledged before is in it.
   *
   * @return the state machine's reply
   * @throws AssertionError if nobody answers
   */
  public R read(C query) {
    return reply("read " + query, tryToRead(query));
  }

  /** Writes, and waits for the outcome, whichever it is. */
  public Outcome<R> tryToWrite(C command) {
    return outcome(submit(command));
  }

  /** Reads, and waits for the outcome, whichever it is. */
  public Outcome<R> tryToRead(C query) {
    return tryToRead(query, ReadMode.linearizable());
  }

  /** The same in that mode. */
  public Outcome<R> tryToRead(C query, ReadMode mode) {
    return outcome(ask(new Request<>(query, true), mode));
  }

  /** Begins to write and does not wait; the call goes on while time passes in the cluster. */
  public CompletableFuture<Outcome<R>> submit(C command) {
    return ask(new Request<>(command, false), ReadMode.linearizable());
  }

  /**
   * The reply of each node's own copy of the state, for all nodes that run. It may be old: {@link
   * SimulatedCluster#settle()} comes before a comparison.
   */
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
      throw new IllegalStateException("a copy does not answer " + query, e);
    }
  }

  private R reply(String what, Outcome<R> outcome) {
    if (outcome instanceof Outcome.Committed<R> done) {
      return done.reply();
    }
    throw new AssertionError(what + " ended with " + outcome);
  }

  private Outcome<R> outcome(CompletableFuture<Outcome<R>> call) {
    cluster.await("answer", call::isDone);
    return call.join();
  }

  private CompletableFuture<Outcome<R>> ask(Request<C> request, ReadMode mode) {
    Way<C, R> way = asked == null ? client() : node(asked);
    CheckedCallHistory<C, R> history = service.history();
    CompletableFuture<Outcome<R>> told = new CompletableFuture<>();
    service
        .simulation()
        .run(
            () -> {
              long serial = history.calls().size() + 1L;
              RecordedCall<C> call = history.invoked(way.slot, request, serial, mode);
              call.endsWithin(way.timeoutNanos);
              CompletableFuture<Outcome<R>> future =
                  request.query()
                      ? way.queries.apply(request.value(), mode)
                      : way.commands.apply(request.value());
              history.sent(call);
              var unused =
                  future.whenComplete(
                      (outcome, thrown) -> {
                        if (!way.life.isDead()) {
                          history.returned(call, outcome, thrown);
                          told.complete(outcome);
                        }
                      });
            });
    return told;
  }

  @SuppressWarnings("unchecked") // the cluster was made with this service
  private Way<C, R> client() {
    SimulatedClient<C, R> machine = (SimulatedClient<C, R>) cluster.cluster().clients().get(0);
    RaftClient<C, R> client = machine.client();
    Life life = machine.life();
    if (client == null || life == null || life.isDead()) {
      throw new IllegalStateException("the client does not run");
    }
    long timeout = ClientSettings.LONGEST_CALL_NANOS;
    return new Way<>(machine.slot(), life, timeout, client::submit, client::query);
  }

  @SuppressWarnings("unchecked") // the cluster was made with this service
  private Way<C, R> node(NodeId id) {
    SimulatedNode machine = cluster.cluster().node(cluster.cluster().slot(id));
    RaftNode<C, R> node = (RaftNode<C, R>) machine.node();
    Life life = machine.life();
    if (node == null || life == null) {
      throw new IllegalStateException(id + " does not run");
    }
    long timeout = ServedGroup.PROPOSAL_TIMEOUT.toNanos();
    return new Way<>(machine.slot(), life, timeout, node::propose, node::read);
  }
}
