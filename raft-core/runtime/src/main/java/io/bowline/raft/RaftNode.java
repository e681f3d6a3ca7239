package io.bowline.raft;

import io.bowline.raft.client.ClientTransportProvider;
import io.bowline.raft.client.RaftClient;
import io.bowline.raft.client.RaftClientBuilder;
import io.bowline.raft.host.autopilot.Autopilot;
import io.bowline.raft.host.common.OpenGroups.Replica;
import io.bowline.raft.host.request.ClientRequestBatch;
import io.bowline.raft.host.request.CommandValidator;
import io.bowline.raft.host.request.LocalAppliedIndexWatch;
import io.bowline.raft.host.request.LocalOutcomeFactory;
import io.bowline.raft.host.request.LocalProposal;
import io.bowline.raft.host.request.LocalQuery;
import io.bowline.raft.host.request.LocalWatch;
import io.bowline.raft.host.request.OpenSessionProposal;
import io.bowline.raft.host.request.StatusRequests;
import io.bowline.raft.host.request.UserCodeRefusals;
import io.bowline.raft.logging.BlockedCallDetector;
import io.bowline.raft.logging.GuardedLogger;
import io.bowline.raft.model.AutopilotStatus;
import io.bowline.raft.model.CommandTooLargeException;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.MembershipOutcome;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Payload;
import io.bowline.raft.model.QueryType;
import io.bowline.raft.model.Reach;
import io.bowline.raft.model.ReadMode;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.SnapshotOutcome;
import io.bowline.raft.model.Submitter;
import io.bowline.raft.model.internal.Problems;
import io.bowline.raft.protocol.ClientRequest;
import io.bowline.raft.protocol.EntryType;
import io.bowline.raft.protocol.SessionHeader;
import io.bowline.raft.protocol.SessionKey;
import io.bowline.raft.runtime.NodeRuntime;
import io.bowline.raft.runtime.call.CallDispatcher;
import io.bowline.raft.runtime.call.CallStore;
import io.bowline.raft.runtime.date.DateEstimateReceiver;
import io.bowline.raft.runtime.exec.EnvironmentInjector;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import io.bowline.raft.runtime.exec.UserCodeGuard;
import io.bowline.raft.runtime.request.ReplyBuffer;
import io.bowline.raft.runtime.service.BuiltInCommand;
import io.bowline.raft.threads.StackSpaceProbe;
import io.bowline.raft.transport.ClientHandshakes;
import io.bowline.raft.watch.WatchProtocol;
import io.bowline.raft.watch.WatchPublisher;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Flow;
import java.util.concurrent.TimeUnit;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// A running replica of one Raft group, through which the application proposes commands and reads
/// state.
///
/// A reply that could change, such as an array or an `ArrayList`, is copied through its codec, so
/// the caller never shares it with the state machine.
///
/// Thread-safe. Only [#close] blocks.
///
/// @param <C> the command and query type
/// @param <R> the reply type
public final class RaftNode<C, R> implements AutoCloseable {
  private static final GuardedLogger LOG = GuardedLogger.of(RaftNode.class);
  static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(10);

  static {
    EnvironmentInjector.registerFailuresGetter(
        node -> ((RaftNode<?, ?>) node).runtime.guard().failures());
  }

  private final RaftHost host;
  private final GroupId group;
  private final RaftConfig config;
  private final NodeRuntime runtime;
  private final StateMachineAdapter<C, R> adapter;
  private final CommandValidator<C> validator;
  private final Submitter self;
  private final String storageName;
  private final ClientRequestBatch.Limits clientLimits;
  private final Replica replica;
  private final List<CompletableFuture<?>> leaderTasksStopped = new ArrayList<>(0);
  private final StatusRequests<NodeStatus> statusRequests;
  final StatusRequests<MembershipOutcome.Done> membershipRequests;

  /// Whether the group opened the state machine, so that this node must close it.
  private final boolean ownsStateMachine;

  private volatile @Nullable CompletableFuture<?> stateMachineClosed;

  /// Generates the random key that proves ownership of each new client session. The generator is
  /// not thread-safe, so callers synchronize on it.
  private final RandomGenerator sessionKeys;

  RaftNode(
      RaftHost host,
      GroupId group,
      RaftConfig config,
      NodeRuntime runtime,
      StateMachineAdapter<C, R> adapter,
      CommandValidator<C> validator,
      String storageName,
      boolean ownsStateMachine) {
    this.ownsStateMachine = ownsStateMachine;
    this.host = host;
    this.group = group;
    this.config = config;
    this.runtime = runtime;
    this.adapter = adapter;
    this.validator = validator;
    this.self = new Submitter(Submitter.Role.MEMBER, host.node().value());
    this.storageName = storageName;
    this.statusRequests =
        new StatusRequests<>(
            runtime,
            core ->
                new NodeStatusAssembler(
                        runtime, core, host.environment().nanoTime(), config, autopilotStatus())
                    .status());
    this.membershipRequests =
        new StatusRequests<>(
            runtime,
            core ->
                new MembershipOutcome.Done(
                    core.committed().id().index(), core.committed().membership()));
    this.sessionKeys = host.environment().random("session keys");
    this.clientLimits =
        new ClientRequestBatch.Limits(
            config.maxCommandBytes(), config.proposalTimeout(), config.electionTimeout());
    this.replica =
        new Replica(
            group,
            runtime,
            config.electionTimeout().toNanos(),
            adapter.snapshots() != null,
            this::handleClientRequests,
            () -> beginClose(CLOSE_TIMEOUT));
  }

  /// Proposes a command, without retries (Raft paper §5.3, §8). Retrying after [Outcome.Unknown]
  /// may apply the command twice; use [#openClient] to retry safely.
  ///
  /// If the proposal is refused immediately, the returned future is already complete. A callback
  /// that retries without a delay then recurses until the stack overflows, so schedule retries
  /// instead.
  ///
  /// @param command the command. Before this method returns, it is encoded and then decoded to
  ///   check that replicas can read it, so the caller may modify it afterwards. If the codec
  ///   throws, it is refused with [Refusal.Invalid]
  /// @return a future that completes on the callback executor within
  ///   [RaftConfig#proposalTimeout()], never exceptionally. The proposal counts against
  ///   [RaftConfig#maxPendingProposals()] until the future's callbacks return, and they should not
  ///   block (see [RaftHost.Builder#callbackExecutor])
  /// @throws CommandTooLargeException if the encoded command exceeds [RaftConfig#maxCommandBytes()]
  public CompletableFuture<Outcome<R>> propose(C command) {
    return withEncodedCommand(command, bytes -> propose(EntryType.COMMAND, null, bytes));
  }

  /// Proposes a typed command, without retries.
  ///
  /// @param type the command
  /// @param request encoded before this method returns
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, as described for [#propose(Object)]
  public <Q, A> CompletableFuture<Outcome<A>> propose(CommandType<Q, A> type, Q request) {
    return proposeTyped(type, request, (C command) -> propose(command));
  }

  // In a group with plain commands, the codec fails on the cast and the command is refused.
  @SuppressWarnings("unchecked")
  static <C, R, Q, A> CompletableFuture<Outcome<A>> proposeTyped(
      CommandType<Q, A> type, Q request, Function<C, CompletableFuture<Outcome<R>>> proposer) {
    return proposer
        .apply((C) type.command(request))
        .thenApply(outcome -> outcome.map(reply -> ((Reply) reply).value(type)));
  }

  /// Like [#propose], but refuses the command unless this node leads the given term.
  CompletableFuture<Outcome<R>> proposeInTerm(C command, long term, boolean isTick) {
    return withEncodedCommand(
        command, bytes -> propose(EntryType.COMMAND, null, bytes, term, isTick));
  }

  /// Implements [BuiltInCommand.Proposer] for one term.
  @SuppressWarnings("unchecked") // Only services with typed commands have built-in ones.
  CompletableFuture<Outcome<R>> proposeBuiltIn(BuiltInCommand command, long term) {
    return withEncodedCommand(
        (C) command.toCommand(),
        bytes -> {
          Payload payload = Payload.of(bytes);
          long deadline = deadline();
          LocalProposal<R> proposal =
              new LocalProposal<>(
                  runtime, adapter.replies(), EntryType.COMMAND, null, payload, deadline);
          proposal.requiredTerm = term;
          proposal.isInternal = true;
          proposal.correctsDate = command.kind() == BuiltInCommand.Kind.DATE_CORRECTION;
          Refusal tooEarly =
              runtime.hasBuiltInCommands()
                  ? null
                  : new Refusal.Invalid("a built-in command needs feature level 4");
          return submit(proposal, payload, deadline, tooEarly);
        });
  }

  /// Registers the state machine's timers and the leader tasks. Called before the node starts.
  void addLeaderServices(
      @Nullable C tick, List<LeaderTask<C, R>> tasks, GuardedEnvironment environment) {
    if (tick != null && adapter.stateMachine() instanceof TimedStateMachine<C, R> timed) {
      runtime.scheduleTicks(timed::nextDeadline, term -> proposeInTerm(tick, term, true));
    }
    StateMachine<C, R> machine = adapter.stateMachine();
    boolean usesDates =
        machine instanceof QueryableStateMachine<C, R> service
            && service.serviceDeclaration().usesDates();
    if (usesDates || (machine instanceof CallStore calls && !calls.callTables().isEmpty())) {
      Supplier<OptionalLong> dates =
          runtime.addActivator(
              usesDates ? host.services.clocks : null,
              term -> command -> proposeBuiltIn(command, term));
      if (usesDates && machine instanceof DateEstimateReceiver receiver) {
        receiver.attachDateEstimate(dates);
      }
    }
    for (LeaderTask<C, R> task : tasks) {
      int number = leaderTasksStopped.size() + 1;
      LeaderTaskRunner<C, R> runner = new LeaderTaskRunner<>(this, task, number, environment);
      runtime.addLeaderService(runner);
      leaderTasksStopped.add(runner.stopped());
    }
  }

  /// Called before the node starts, and after [#addLeaderServices].
  void addCallDispatchers(
      CallStore calls, List<CallPerformer<?, ?>> performers, GuardedEnvironment environment) {
    var node =
        new CallDispatcher.Node(
            runtime::leads,
            () -> runtime.membership().settings().featureLevel(),
            term -> command -> proposeBuiltIn(command, term));
    for (CallPerformer<?, ?> performer : performers) {
      var dispatcher =
          new CallDispatcher(node, calls, new CallPerformerAdapter<>(performer), environment);
      runtime.addLeaderService(dispatcher);
      leaderTasksStopped.add(dispatcher.stopped());
    }
  }

  private CompletableFuture<Void> leaderTasksStopped() {
    return CompletableFuture.allOf(leaderTasksStopped.toArray(CompletableFuture<?>[]::new));
  }

  /// Encodes the command and passes the bytes to `then`. Returns a refusal if the codec fails.
  CompletableFuture<Outcome<R>> withEncodedCommand(
      C command, Function<byte[], CompletableFuture<Outcome<R>>> then) {
    boolean interrupted = Thread.currentThread().isInterrupted();
    byte[] bytes;
    try {
      bytes = adapter.encodeCommand(command);
    } catch (Exception | Error thrown) {
      return CompletableFuture.completedFuture(
          LocalOutcomeFactory.refused(runtime, UserCodeRefusals.encodeFailure(thrown)));
    } finally {
      UserCodeGuard.clearInterrupt(interrupted); // clear any interrupt that the codec set
    }
    if (bytes.length > config.maxCommandBytes()) {
      throw new CommandTooLargeException(bytes.length, config.maxCommandBytes());
    }
    return then.apply(bytes);
  }

  CompletableFuture<Outcome<R>> propose(
      EntryType type, @Nullable SessionHeader session, byte[] payload) {
    return propose(type, session, payload, 0, false);
  }

  private CompletableFuture<Outcome<R>> propose(
      EntryType type, @Nullable SessionHeader session, byte[] payload, long term, boolean isTick) {
    StackSpaceProbe.require();
    Payload bytes = Payload.of(payload);
    long deadline = deadline();
    LocalProposal<R> proposal =
        new LocalProposal<>(runtime, adapter.replies(), type, session, bytes, deadline);
    proposal.requiredTerm = term;
    proposal.isInternal = isTick;
    runtime.tracer().onSubmitted(proposal, proposal.outcome());
    return submit(proposal, bytes, deadline, validator.check(bytes, self));
  }

  private CompletableFuture<Outcome<R>> submit(
      LocalProposal<R> proposal, Payload bytes, long deadline, @Nullable Refusal invalid) {
    Refusal refusal = invalid;
    if (refusal == null && validator.checkLevel(bytes) != null) {
      validator.proposeIfLevelAllows(proposal, bytes, deadline, proposal::refused);
    } else if (refusal == null) {
      refusal = runtime.propose(List.of(proposal), false);
    }
    if (refusal != null) {
      proposal.refused(refusal);
    }
    return proposal.outcome();
  }

  /// Performs a linearizable read. This node must be the leader.
  ///
  /// @param query the query for the state machine
  /// @return the outcome, as described for [#read(Object, ReadMode)]
  public CompletableFuture<Outcome<R>> read(C query) {
    return read(query, ReadMode.linearizable());
  }

  /// Queries the state machine with the given consistency (thesis §6.4). A read writes nothing to
  /// the log or the disk. The default linearizable mode and lease reads require the leader; any
  /// member serves the other modes.
  ///
  /// @param query passed to the state machine directly, without being encoded or copied
  /// @param mode how fresh the answer must be
  /// @return a future that completes with the answer or [Outcome.NotCommitted] within
  ///   [RaftConfig#proposalTimeout()], never exceptionally. Its callbacks should not block (see
  ///   [RaftHost.Builder#callbackExecutor])
  public CompletableFuture<Outcome<R>> read(C query, ReadMode mode) {
    return startRead(() -> adapter.queryLocally(query), mode, deadline());
  }

  /// Performs a linearizable read of a typed query. This node must be the leader.
  ///
  /// @param type the query; refused with [Refusal.Invalid] if it has no handler
  /// @param request passed to the handler directly, without being encoded or copied
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, as described for [#read(Object, ReadMode)]
  public <Q, A> CompletableFuture<Outcome<A>> read(QueryType<Q, A> type, Q request) {
    return read(type, request, ReadMode.linearizable());
  }

  /// Runs a typed query of a [QueryableStateMachine].
  ///
  /// @param type the query; refused with [Refusal.Invalid] if it has no handler
  /// @param request passed to the handler directly, without being encoded or copied
  /// @param mode how fresh the answer must be
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, as described for [#read(Object, ReadMode)]
  public <Q, A> CompletableFuture<Outcome<A>> read(QueryType<Q, A> type, Q request, ReadMode mode) {
    Objects.requireNonNull(type, "type");
    return startRead(adapter.prepareLocal(type, request, reply -> reply), mode, deadline());
  }

  /// Runs a typed query on this replica's current state, however stale that is. It needs no leader.
  ///
  /// @param type the query; refused with [Refusal.Invalid] if it has no handler
  /// @param request passed to the handler directly, without being encoded or copied
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, as described for [#read(Object, ReadMode)]
  public <Q, A> CompletableFuture<Outcome<A>> readStale(QueryType<Q, A> type, Q request) {
    // Without a bootstrap ID, a read in any mode is refused, with the reason.
    FoundingId id = runtime.bootstrapId();
    return read(type, request, id == null ? ReadMode.anyMember() : new ReadMode.AtLeast(id, 0));
  }

  /// Runs a typed query with its own timeout, such as a scan that is [handled on a
  /// view][QueryType#handledOnView]. Cancelling the future cancels such a handler.
  ///
  /// @param type the query; refused with [Refusal.Invalid] if it has no handler
  /// @param request passed to the handler directly, without being encoded or copied
  /// @param mode how fresh the answer must be
  /// @param timeout replaces [RaftConfig#proposalTimeout()]; from 1 ms to 1 day
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return the outcome, as described for [#read(Object, ReadMode)]
  /// @throws io.bowline.raft.model.ConfigException if the timeout is out of range
  public <Q, A> CompletableFuture<Outcome<A>> read(
      QueryType<Q, A> type, Q request, ReadMode mode, Duration timeout) {
    Objects.requireNonNull(type, "type");
    Problems problems = new Problems("read");
    problems.within("timeout", timeout, Duration.ofMillis(1), Duration.ofDays(1));
    problems.throwIfAny();
    long deadline = host.environment().nanoTime() + timeout.toNanos();
    return startRead(adapter.prepareLocal(type, request, reply -> reply), mode, deadline);
  }

  /// Runs a query on this member, and if its reply is not ready, waits until it is. It works like
  /// [RaftClient#await], on the leader or any other member, and outlasts elections. Cancelling the
  /// future ends the watch.
  ///
  /// ```java
  /// node.await(CHANGES, new Since("jobs/", revision), Duration.ofMinutes(1))
  ///     .thenAccept(outcome -> outcome.ifCommitted(this::handle));
  /// ```
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param request passed to the handler directly, so it must not change until the outcome
  /// @param maxWait from zero to five minutes. After it, a last read returns the current reply,
  ///   *ready or not*
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a future that completes within `maxWait` plus [RaftConfig#proposalTimeout()], never
  ///   exceptionally. It is refused if the last read fails, and at once if the query throws, the
  ///   node closes or is removed, or 16,384 local watches are waiting. Its callbacks should not
  ///   block (see [RaftHost.Builder#callbackExecutor])
  /// @throws io.bowline.raft.model.ConfigException if the query cannot wait, or `maxWait` is out of
  ///   range
  public <Q, A> CompletableFuture<Outcome<A>> await(
      QueryType<Q, A> type, Q request, Duration maxWait) {
    return await(type, request, maxWait, null);
  }

  /// The first read is linearizable if `firstMode` is null.
  private <Q, A> CompletableFuture<Outcome<A>> await(
      QueryType<Q, A> type, Q request, Duration maxWait, @Nullable ReadMode firstMode) {
    WatchProtocol.checkArguments(type, maxWait);
    StackSpaceProbe.require();
    QueryType.Waiting<Q, A> waiting = type.waiting().orElseThrow();
    return new LocalWatch<A>(
            runtime,
            host.environment(),
            clientLimits,
            toResult -> adapter.prepareLocal(type, request, toResult),
            reply -> waiting.ready().test(request, reply))
        .start(() -> WatchProtocol.topicOf(type, request), maxWait.toNanos(), firstMode);
  }

  /// Repeats [#await] on this member, as [RaftClient#follow(QueryType, Object, BiFunction)]
  /// describes. The subscriber should not block the callback executor.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param first the first request of each subscriber; must not change afterwards
  /// @param next returns the request that follows a reply, or null to complete the subscription
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a publisher of the replies that are ready
  public <Q, A> Flow.Publisher<A> follow(
      QueryType<Q, A> type, Q first, BiFunction<Q, A, @Nullable Q> next) {
    return follow(type, first, next, WatchPublisher.DEFAULT_REFRESH);
  }

  /// Like [#follow(QueryType, Object, BiFunction)], with another interval than five seconds.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param first the first request of each subscriber; must not change afterwards
  /// @param next returns the request that follows a reply, or null to complete the subscription
  /// @param refresh how long a quiet watch waits before it reads and calls `next`; from 10 ms to
  ///   five minutes. Keep it well below the time for which the state machine keeps a change
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a publisher of the replies that are ready
  public <Q, A> Flow.Publisher<A> follow(
      QueryType<Q, A> type, Q first, BiFunction<Q, A, @Nullable Q> next, Duration refresh) {
    return new WatchPublisher<>(
        type, first, next, refresh, (request, _) -> await(type, request, refresh));
  }

  /// Repeats [#await] on this member without a quorum round for each reply, as
  /// [RaftClient#followMonotonic] describes. The replies never go back, but may be stale.
  ///
  /// @param type a query from [QueryType#waitingOn]
  /// @param first the first request of each subscriber; must not change afterwards
  /// @param next returns the request that follows a reply, or null to complete the subscription
  /// @param refresh how long a quiet watch waits before a linearizable read; from 10 ms to five
  ///   minutes
  /// @param <Q> the request type
  /// @param <A> the reply type
  /// @return a publisher of the replies that are ready
  public <Q, A> Flow.Publisher<A> followMonotonic(
      QueryType<Q, A> type, Q first, BiFunction<Q, A, @Nullable Q> next, Duration refresh) {
    return new WatchPublisher<>(
        type, first, next, refresh, (request, mode) -> await(type, request, refresh, mode));
  }

  CompletableFuture<Outcome<Long>> confirmReadIndex() {
    return startRead(runtime::lastApplied, ReadMode.linearizable(), deadline());
  }

  private <A> CompletableFuture<Outcome<A>> startRead(
      Callable<A> query, ReadMode mode, long deadlineNanos) {
    Objects.requireNonNull(mode, "mode");
    StackSpaceProbe.require();
    LocalQuery<A> read = new LocalQuery<>(runtime, query, mode, deadlineNanos);
    Refusal refusal = runtime.read(List.of(read), false);
    if (refusal != null) {
      read.refused(refusal);
    }
    return read.outcome();
  }

  /// Returns a future that completes when enough of the current voters have applied an index. This
  /// node must be the leader. Voters report their progress in heartbeat replies, so completion can
  /// lag by up to two heartbeat intervals.
  ///
  /// @param index a log index, usually from an outcome; not negative
  /// @param reach how many voters must have applied it
  /// @return a future that never completes exceptionally. It yields the index on success,
  ///   [Refusal.NotYet] shortly before [RaftConfig#proposalTimeout()] expires, or
  ///   [Refusal.NotLeader] if this node is not the leader or steps down
  public CompletableFuture<Outcome<Long>> watch(long index, Reach reach) {
    StackSpaceProbe.require();
    LocalAppliedIndexWatch watch =
        new LocalAppliedIndexWatch(runtime, index, Objects.requireNonNull(reach), deadline());
    Refusal refusal =
        index < 0
            ? new Refusal.Invalid(
                "index="
                    + index
                    + " is negative. Pass a log index, such as that of a committed command")
            : runtime.read(List.of(watch), false);
    if (refusal != null) {
      watch.refused(refusal);
    }
    return watch.outcome();
  }

  /// Opens a session, which makes retries safe (thesis §6.3).
  ///
  /// @return a future whose reply is the session. It never completes exceptionally, and its
  ///   callbacks should not block (see [RaftHost.Builder#callbackExecutor])
  public CompletableFuture<Outcome<RaftSession<C, R>>> openSession() {
    StackSpaceProbe.require();
    SessionKey key = newSessionKey();
    OpenSessionProposal<RaftSession<C, R>> opening =
        new OpenSessionProposal<>(runtime, key, id -> new RaftSession<>(this, id, key), deadline());
    Refusal refusal = runtime.propose(List.of(opening), false);
    if (refusal != null) {
      opening.refused(refusal);
    }
    return opening.outcome();
  }

  /// Opens a client for this node's group. Unlike [#propose], the client works on any member: it
  /// sends each command to the leader, and retries without applying it twice. Open one client,
  /// share it among threads, and close it before the host.
  ///
  /// @return a new client, configured as [#clientBuilder] describes
  /// @throws io.bowline.raft.model.ConfigException if the host's transport is not a
  ///   [ClientTransportProvider], which the gRPC transport is
  public RaftClient<C, R> openClient() {
    return clientBuilder().open();
  }

  /// Returns a client builder with this node's group, codecs, member addresses, tracer, command
  /// size limit and transport credentials. With TLS, the client authenticates as this node.
  /// Timeouts are the client's defaults, or this node's if those are longer. The client refuses a
  /// group of the same name with another cluster or bootstrap ID; see
  /// [RaftClientBuilder#forReplica].
  ///
  /// @return a new builder, whose settings you may change
  public RaftClientBuilder<C, R> clientBuilder() {
    // This host's address comes last. It is the only one known to a node that is still joining.
    List<String> addresses =
        Stream.concat(
                runtime.membership().members().stream().map(Member::address),
                Stream.of(host.address()))
            .toList();
    RaftClientBuilder<C, R> builder =
        RaftClient.builder()
            .forReplica(host.cluster(), group, addresses, runtime::bootstrapId)
            .commands(adapter.commands())
            .replies(adapter.replies())
            .maxCommandBytes(config.maxCommandBytes());
    if (config.proposalTimeout().compareTo(RaftClientBuilder.DEFAULT_TIMEOUT) > 0) {
      builder.timeout(config.proposalTimeout());
    }
    if (config.electionTimeout().compareTo(RaftClientBuilder.DEFAULT_ATTEMPT_TIMEOUT) > 0) {
      builder.attemptTimeout(config.electionTimeout());
    }
    Optional.ofNullable(host.tracer()).ifPresent(builder::tracer);
    if (host.transport() instanceof ClientTransportProvider provider) {
      builder.transport(provider.clientTransport());
    }
    return builder;
  }

  /// Returns this node's administrative operations. Membership changes and leadership transfers
  /// work only on the leader.
  ///
  /// @return the operations, with a default timeout of one minute
  public RaftAdmin admin() {
    return new RaftAdmin(this);
  }

  /// Takes a snapshot now, even if none is due (Raft paper §7). It is written in the background,
  /// limited to [SnapshotConfig#bytesPerSecond()]. The call times out if a check, made once a
  /// minute, finds no progress. For a fixed timeout, use [RaftAdmin#snapshot].
  ///
  /// @return a future that completes on the callback executor, never exceptionally: either after
  ///   the snapshot has been written and verified, or with the reason why none was taken
  public CompletableFuture<SnapshotOutcome> snapshot() {
    return snapshot(null);
  }

  CompletableFuture<SnapshotOutcome> snapshot(@Nullable Duration timeout) {
    StackSpaceProbe.require();
    CompletableFuture<SnapshotOutcome> outcome = new CompletableFuture<>();
    runtime.snapshot(timeout, outcome::complete);
    return outcome;
  }

  private SessionKey newSessionKey() {
    synchronized (sessionKeys) {
      return SessionKey.draw(sessionKeys);
    }
  }

  private long deadline() {
    return host.environment().nanoTime() + config.proposalTimeout().toNanos();
  }

  /// Processes a remote client's requests for this group. The caller must flush `replies`
  /// afterwards.
  void handleClientRequests(
      List<ClientRequest> batch, ClientHandshakes handshakes, ReplyBuffer replies) {
    BlockedCallDetector.Call call = runtime.guard().watch("the command codec or the tracer");
    try {
      new ClientRequestBatch(
              group,
              runtime,
              adapter,
              validator,
              clientLimits,
              host.environment().nanoTime(),
              replies)
          .process(batch, handshakes);
    } finally {
      call.end();
    }
  }

  NodeRuntime runtime() {
    return runtime;
  }

  Replica replica() {
    return replica;
  }

  RaftHost host() {
    return host;
  }

  @Nullable AutopilotStatus autopilotStatus() {
    Autopilot autopilot = host.services.autopilot();
    return autopilot == null ? null : autopilot.status(group, runtime);
  }

  /// Returns the group to which this node belongs.
  ///
  /// @return the group ID
  public GroupId group() {
    return group;
  }

  /// Returns whether this node believes that it is the leader, and its state has every command of
  /// earlier terms. [#leader] names this node earlier, as soon as it is elected. A deposed leader
  /// learns of that late, so use [GroupBuilder#whileLeader] and its fencing token for work that
  /// only one node may do.
  ///
  /// @return true from when it has applied the first entry of its term, until it learns of a newer
  ///   leader, loses its quorum, closes or halts
  public boolean isLeader() {
    return runtime.isReadyLeader();
  }

  /// Returns the leader known to this node, for example to redirect a caller after
  /// [Refusal.NotLeader]. Never blocks, so it is safe in callbacks.
  ///
  /// @return the leader, which may be this node; null if none is known or this node has closed or
  ///   halted
  public @Nullable NodeId leader() {
    return runtime.view().leader();
  }

  /// Returns the group's application level as of this node's last applied entry. A command proposed
  /// from now on is applied at this level or higher. The value can lag, also after a restart, so
  /// [StateMachine#apply] must use [CommittedBatch#applicationLevel] instead. Never blocks.
  ///
  /// @return at least 1
  public int applicationLevel() {
    return runtime.applicationLevel();
  }

  /// Returns the node's current status, or its final status if it has closed or halted. While 256
  /// calls are outstanding, further calls return the future of the last one.
  ///
  /// @return a future that completes on the callback executor. Its callbacks should not block (see
  ///   [RaftHost.Builder#callbackExecutor])
  public CompletableFuture<NodeStatus> status() {
    StackSpaceProbe.require();
    return statusRequests.request();
  }

  /// Shuts down gracefully, like [#close(Duration)] with a timeout of 10 s. If the timeout expires,
  /// logs what the node is still waiting for. Idempotent.
  ///
  /// To reopen the group, pass a new state machine to [RaftHost#group(GroupId, StateMachine)]. Only
  /// a [DurableState] may be passed again, once this node has closed.
  @Override
  public void close() {
    close(CLOSE_TIMEOUT);
  }

  /// Shuts down gracefully. A leader first reports that it is not serving, transfers leadership
  /// (thesis §3.10) and finishes the requests that it has accepted. That phase lasts at most 1.25
  /// election timeouts or half of the given timeout, whichever is shorter. Proposals still pending
  /// afterwards end as unknown.
  ///
  /// Once the log is closed, its directory is unlocked and the group can be opened again. A hung
  /// disk write keeps the directory locked, because it could still modify the files. A full disk
  /// does not.
  ///
  /// @param timeout how long to wait
  /// @return true if the log is closed, its directory is unlocked, the last state machine call has
  ///   returned, and the leader tasks have ended. False on timeout: the shutdown then continues in
  ///   the background, the state machine may still be running, and [#unclosed] gives the reason
  public boolean close(Duration timeout) {
    boolean closed = await(beginClose(timeout), timeout);
    if (!closed) {
      warnUnclosed(timeout);
    }
    return closed;
  }

  void warnUnclosed(Duration timeout) {
    unclosed()
        .ifPresent(why ->
            LOG.withContext(host.node(), group)
                .warn(null, "the node is not closed after " + timeout + ": " + why));
  }

  static boolean await(CompletableFuture<?> done, Duration timeout) {
    // An earlier interrupt is often the reason for the close, so it must not skip the wait.
    boolean wasInterrupted = Thread.interrupted();
    try {
      done.get(TimeUnit.NANOSECONDS.convert(timeout), TimeUnit.NANOSECONDS);
      return true;
    } catch (InterruptedException _) {
      wasInterrupted = true;
      return false;
    } catch (java.util.concurrent.ExecutionException | java.util.concurrent.TimeoutException _) {
      return false;
    } finally {
      if (wasInterrupted) {
        Thread.currentThread().interrupt();
      }
    }
  }

  /// Explains why this node is not fully closed yet.
  ///
  /// @return the storage location and what the node is waiting for; empty once it is closed
  public Optional<String> unclosed() {
    String why = runtime.closeBlocker();
    if (why == null && !leaderTasksStopped().isDone()) {
      why = "a leader task has not ended";
    }
    CompletableFuture<?> closing = stateMachineClosed;
    if (why == null && ownsStateMachine && (closing == null || !closing.isDone())) {
      why = "the state machine has not closed";
    }
    return why == null ? Optional.empty() : Optional.of(storageName + ": " + why);
  }

  /// Starts a graceful shutdown and returns immediately.
  ///
  /// @return a future that completes on the callback executor when [#close(Duration)] would return
  ///   true
  public CompletableFuture<@Nullable Void> closeAsync() {
    CompletableFuture<@Nullable Void> result = new CompletableFuture<>();
    CompletableFuture<?> _ =
        beginClose(CLOSE_TIMEOUT)
            .thenRun(() -> runtime.callbacks().execute(() -> result.complete(null)));
    return result;
  }

  /// Starts the shutdown. The future completes on one of the node's own threads, so user code,
  /// which might block that thread, must not be chained to it.
  CompletableFuture<?> beginClose(Duration timeout) {
    StackSpaceProbe.require();
    CompletableFuture<@Nullable Void> closed =
        runtime.close(TimeUnit.NANOSECONDS.convert(timeout) / 2);
    return CompletableFuture.allOf(
        runtime.logClosed().thenRun(() -> host.nodes.onStorageReleased(this)),
        closed
            .thenCompose(_ -> leaderTasksStopped())
            .thenCompose(_ -> closeOwnedStateMachine())
            .thenRun(() -> host.nodes.onClosed(this)));
  }

  /// Closing a database flushes it, so it needs a thread that may block.
  private synchronized CompletableFuture<?> closeOwnedStateMachine() {
    if (stateMachineClosed == null) {
      stateMachineClosed =
          ownsStateMachine
              ? CompletableFuture.runAsync(
                  () -> closeStateMachine(adapter.stateMachine(), runtime.guard()),
                  host.environment().executor(NodeEnvironment.Stage.LIFECYCLE))
              : CompletableFuture.completedFuture(null);
    }
    return stateMachineClosed;
  }

  static void closeStateMachine(StateMachine<?, ?> machine, UserCodeGuard guard) {
    try {
      if (machine instanceof AutoCloseable closeable) {
        closeable.close();
      }
    } catch (Exception | Error e) {
      guard.reportException("closing the state machine", e);
    }
  }
}
