package io.bowline.raft;

import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.ClientRequest;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.EntryType;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.SessionHeader;
import io.bowline.raft.model.SessionKey;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.threads.StackSpaceProbe;
import io.bowline.raft.transport.Greetings;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * One member of one group, running in this process. Safe from any thread; no method blocks but
 * {@link #close}.
 *
 * @param <C> a command
 * @param <R> a reply
 */
public final class RaftNode<C, R> implements AutoCloseable {
  private static final GuardedLogger LOG = GuardedLogger.of(RaftNode.class);
  static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  final RaftHost host;
  private final GroupId group;
  final RaftConfig config;
  private final NodeRuntime runtime;
  private final StateMachineAdapter<C, R> adapter;
  private final String place;

  /** One thread at a time. */
  private final RandomGenerator sessionKeys;

  RaftNode(
      RaftHost host,
      GroupId group,
      RaftConfig config,
      NodeRuntime runtime,
      StateMachineAdapter<C, R> adapter,
      String place) {
    this.host = host;
    this.group = group;
    this.config = config;
    this.runtime = runtime;
    this.adapter = adapter;
    this.place = place;
    this.sessionKeys = host.environment().random("session keys");
  }

  /**
   * Proposes one command (Raft paper §5.3, §8), once: a retry after {@link Outcome.Unknown} may
   * apply it twice; see {@link #openSession}.
   *
   * <p>One that is refused at once has ended when this method returns. A callback that proposes it
   * again there and then calls itself, until the stack is full: let it pause first.
   *
   * @param command encoded once, and decoded once to see that replicas can, before this method
   *     returns; may be changed afterwards. If the codec throws, it is refused as {@link
   *     Refusal.Invalid}
   * @return completes once and never exceptionally, at the latest after {@link
   *     RaftConfig#proposalTimeout()}, on the callback executor; it counts against {@link
   *     RaftConfig#maxPendingProposals()} until what is chained to it has returned, which should
   *     not block, see {@link RaftHost.Builder#callbackExecutor}
   * @throws CommandTooLargeException if it encodes to over {@link RaftConfig#maxCommandBytes()}
   */
  public CompletableFuture<Outcome<R>> propose(C command) {
    return encoded(command, bytes -> propose(EntryType.COMMAND, null, bytes));
  }

  /** Goes on with a command's bytes; one that has none is refused, as by a client. */
  CompletableFuture<Outcome<R>> encoded(
      C command, Function<byte[], CompletableFuture<Outcome<R>>> then) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    byte[] bytes;
    try {
      bytes = adapter.encodeCommand(command);
    } catch (Exception | Error thrown) {
      return CompletableFuture.completedFuture(refused(StateMachineAdapter.encodeThrew(thrown)));
    } finally {
      UserCodeGuard.clean(interrupted); // what the codec leaves on its caller's thread
    }
    if (bytes.length > config.maxCommandBytes()) {
      throw new CommandTooLargeException(bytes.length, config.maxCommandBytes());
    }
    return then.apply(bytes);
  }

  /** The outcome of a call in this process that is refused. */
  <T> Outcome<T> refused(Refusal refusal) {
    runtime.refusals().count(refusal);
    return new Outcome.NotCommitted<>(refusal, leader());
  }

  CompletableFuture<Outcome<R>> propose(
      EntryType type, @Nullable SessionHeader session, byte[] payload) {
    StackSpaceProbe.require();
    Payload bytes = Payload.of(payload);
    LocalProposal<R> proposal = new LocalProposal<>(this, type, session, bytes, deadline());
    runtime.traces().submitted(proposal, proposal.outcome());
    Refusal refusal = adapter.undecodable(bytes);
    if (refusal == null) {
      refusal = runtime.propose(List.of(proposal), false);
    }
    if (refusal != null) {
      proposal.refused(refusal);
    }
    return proposal.outcome();
  }

  /**
   * Reads linearizably.
   *
   * @param query what is asked
   * @return as {@link #read(Object, ReadMode)}
   */
  public CompletableFuture<Outcome<R>> read(C query) {
    return read(query, ReadMode.linearizable());
  }

  /**
   * Asks the state machine, by the mode given (thesis §6.4). It costs no log entry and no disk. The
   * default mode and the lease need the leader; every member serves the others.
   *
   * @param query what is asked; handed to the state machine as it is
   * @param mode how fresh the answer must be
   * @return completes once and never exceptionally, at the latest after {@link
   *     RaftConfig#proposalTimeout()}: answered, or {@link Outcome.NotCommitted}; what is chained
   *     to it should not block, see {@link RaftHost.Builder#callbackExecutor}
   */
  public CompletableFuture<Outcome<R>> read(C query, ReadMode mode) {
    Objects.requireNonNull(mode, "mode");
    StackSpaceProbe.require();
    LocalQuery<C, R> read = new LocalQuery<>(this, query, mode, deadline());
    Refusal refusal = runtime.read(List.of(read), false);
    if (refusal != null) {
      read.refused(refusal);
    }
    return read.outcome();
  }

  /**
   * Waits, on the leader, until an index is applied on the voters of the membership that is in
   * force now. They say so with their answers to heartbeats: it ends up to two heartbeats later.
   *
   * @param index from an outcome; from 0
   * @param reach on how many of them
   * @return completes once and never exceptionally, as a read does: with that index; with {@link
   *     Refusal.NotYet} shortly before {@link RaftConfig#proposalTimeout()} is over; with {@link
   *     Refusal.NotLeader} if this node does not lead, or steps down
   */
  public CompletableFuture<Outcome<Long>> watch(long index, Reach reach) {
    StackSpaceProbe.require();
    LocalWatch watch = new LocalWatch(this, index, Objects.requireNonNull(reach), deadline());
    Refusal refusal =
        index < 0
            ? new Refusal.Invalid("index=" + index + " is below 0: take it from an outcome")
            : runtime.read(List.of(watch), false);
    if (refusal != null) {
      watch.refused(refusal);
    }
    return watch.outcome();
  }

  /**
   * Opens a session, which makes retries safe (thesis §6.3).
   *
   * @return completes once and never exceptionally; the reply is the session; what is chained to it
   *     should not block, see {@link RaftHost.Builder#callbackExecutor}
   */
  public CompletableFuture<Outcome<RaftSession<C, R>>> openSession() {
    StackSpaceProbe.require();
    OpenSessionProposal<C, R> opening = new OpenSessionProposal<>(this, drawKey(), deadline());
    Refusal refusal = runtime.propose(List.of(opening), false);
    if (refusal != null) {
      opening.refused(refusal);
    }
    return opening.outcome();
  }

  /**
   * An operator's work; members and leader are changed by the leader's alone.
   *
   * @return with a minute for each wish
   */
  public RaftAdmin admin() {
    return new RaftAdmin(this);
  }

  /**
   * Takes a snapshot of the state now, whatever is due (Raft paper §7). It is written while the
   * node goes on, at the speed of {@link SnapshotConfig#bytesPerSecond()}.
   *
   * @return completes once and never exceptionally, on the callback executor: when the snapshot is
   *     on the disk and was read back, or with the reason why there is none
   */
  public CompletableFuture<SnapshotOutcome> snapshot() {
    StackSpaceProbe.require();
    CompletableFuture<SnapshotOutcome> outcome = new CompletableFuture<>();
    runtime.snapshot(outcome::complete);
    return outcome;
  }

  private SessionKey drawKey() {
    synchronized (sessionKeys) {
      return SessionKey.draw(sessionKeys);
    }
  }

  private long deadline() {
    return host.environment().nanoTime() + config.proposalTimeout().toNanos();
  }

  /** A client's requests, all for this group; the caller flushes the buffer afterwards. */
  void requests(List<ClientRequest> batch, Greetings greetings, ReplyBuffer replies) {
    new ClientRequestBatch<>(this, adapter, config, host.environment().nanoTime(), replies)
        .take(batch, greetings);
  }

  /** For an outcome that has an index: nothing has one before the founding. */
  FoundingId founding() {
    return Objects.requireNonNull(runtime.foundingId());
  }

  NodeRuntime runtime() {
    return runtime;
  }

  StateMachineAdapter<C, R> adapter() {
    return adapter;
  }

  /**
   * The group's id.
   *
   * @return the id
   */
  public GroupId group() {
    return group;
  }

  /**
   * Whether this node is elected, as far as it knows.
   *
   * @return true from its election until it learns of another, loses its quorum, is closed or halts
   */
  public boolean isLeader() {
    return host.node().equals(leader());
  }

  /**
   * The leader, as far as this node knows: where to send a caller that got {@link
   * Refusal.NotLeader}. Never blocks, so callbacks may ask.
   *
   * @return the leader, this node or another one; null if it knows of none, is closed or has halted
   */
  public @Nullable NodeId leader() {
    return runtime.view().leader();
  }

  /**
   * The group's application level, as far as this node has applied its log: a command that is
   * proposed from now on is applied at this level or a higher one. It may lag, after a restart too,
   * and so is nothing for {@link StateMachine#apply} to go by. Never blocks.
   *
   * @return from 1
   */
  public int applicationLevel() {
    return runtime.applicationLevel();
  }

  /**
   * A picture of the node; of one that is closed or has halted, the last one.
   *
   * @return completes soon, on the callback executor; what is chained to it should not block, see
   *     {@link RaftHost.Builder#callbackExecutor}
   */
  public CompletableFuture<NodeStatus> status() {
    StackSpaceProbe.require();
    CompletableFuture<NodeStatus> picture = new CompletableFuture<>();
    runtime.status(
        core ->
            picture.complete(
                new StatusAssembler(runtime, core, host.environment().nanoTime(), config)
                    .status()));
    return picture;
  }

  /**
   * Ends in order, as {@link #close(Duration)} does. Waits at most 10 s and logs what still keeps
   * the node open then. Idempotent.
   */
  @Override
  public void close() {
    close(CLOSE_TIMEOUT);
  }

  /**
   * Ends in order. A leader first says that it does not serve, hands over (thesis §3.10) and
   * answers what it has taken, for an election timeout and a quarter or half of the patience at
   * most. What is pending then ends as unknown. Once the log is closed its directory is free and
   * the group can be opened again. Only a write to the disk that does not come back keeps it, for
   * then nobody knows what it still writes; a full disk does not.
   *
   * @param patience how long to wait
   * @return true if the log is closed, its directory is free, and the state machine has come back
   *     from its last call; false if not in time: {@link #unclosed} says what is missing, the end
   *     goes on in the background, and a call of the state machine may still be under way
   */
  public boolean close(Duration patience) {
    boolean closed = await(end(patience), patience);
    if (!closed) {
      warnUnclosed(patience);
    }
    return closed;
  }

  void warnUnclosed(Duration patience) {
    unclosed()
        .ifPresent(
            why ->
                LOG.about(host.node(), group)
                    .warn(null, "not closed after " + patience + ": " + why));
  }

  static boolean await(CompletableFuture<?> done, Duration patience) {
    try {
      done.get(patience.toNanos(), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException e) {
      return false;
    }
  }

  /**
   * What keeps this node from being closed.
   *
   * @return a sentence that names what it waits for and where; empty once it is closed
   */
  public Optional<String> unclosed() {
    String why = runtime.unclosed();
    return why == null ? Optional.empty() : Optional.of(place + ": " + why);
  }

  /**
   * Ends in order without waiting.
   *
   * @return completes on the callback executor when {@link #close(Duration)} would return true
   */
  public CompletableFuture<@Nullable Void> closeAsync() {
    CompletableFuture<@Nullable Void> told = new CompletableFuture<>();
    CompletableFuture<?> unused =
        end(CLOSE_TIMEOUT).thenRun(() -> runtime.callbacks().execute(() -> told.complete(null)));
    return told;
  }

  /** Begins the end; completes on a stage of ours, so nothing of an embedder's is chained to it. */
  CompletableFuture<@Nullable Void> end(Duration patience) {
    StackSpaceProbe.require();
    CompletableFuture<@Nullable Void> closed =
        runtime.close(TimeUnit.NANOSECONDS.convert(patience) / 2);
    return CompletableFuture.allOf(
        runtime.released().thenRun(() -> host.nodes.released(this)),
        closed.thenRun(() -> host.nodes.closed(this)));
  }
}
