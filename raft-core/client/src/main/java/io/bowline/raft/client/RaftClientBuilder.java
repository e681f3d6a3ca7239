package io.bowline.raft.client;

import static java.util.Objects.requireNonNull;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.ConfigException;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Reply;
import io.bowline.raft.model.Tracer;
import io.bowline.raft.model.internal.Problems;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/// Configures and opens a [RaftClient]. Not thread-safe.
///
/// @param <C> the application's command and query type
/// @param <R> the application's reply type
public final class RaftClientBuilder<C, R> {
  /// The default of [#timeout].
  public static final Duration DEFAULT_TIMEOUT = Duration.ofSeconds(10);

  /// The default of [#attemptTimeout].
  public static final Duration DEFAULT_ATTEMPT_TIMEOUT = Duration.ofSeconds(1);

  private static final Duration MIN_DURATION = Duration.ofMillis(1);
  private static final Duration MAX_DURATION = Duration.ofHours(24);
  private static final int MAX_IN_FLIGHT = 1 << 20;
  private static final int MAX_COMMAND_BYTES = 64 << 20;

  /// The arguments of [#forReplica].
  private record Replica(
      ClusterId cluster,
      GroupId group,
      List<String> addresses,
      Supplier<@Nullable FoundingId> bootstrapId) {}

  private @Nullable GroupId group;
  private @Nullable ClusterId cluster;
  private @Nullable Replica replica;
  private @Nullable Codec<?> commands;
  private @Nullable Codec<?> replies;
  private List<String> addresses = List.of();
  private @Nullable String readFrom;
  private boolean configuredAddressesOnly;
  private boolean standby = true;
  private @Nullable ClientTransport transport;
  private @Nullable ClientEnvironment environment;
  private @Nullable Executor callbacks;
  private @Nullable Tracer tracer;
  private Duration timeout = DEFAULT_TIMEOUT;
  private Duration attemptTimeout = DEFAULT_ATTEMPT_TIMEOUT;
  private Duration backOff = Duration.ofMillis(10);
  private Duration maxBackOff = Duration.ofMillis(200);
  private int maxInFlight = 2_048;
  private long maxInFlightBytes = 64L << 20;
  private boolean waitForCapacity;
  private int maxCommandBytes = 4 << 20;

  RaftClientBuilder() {}

  /// Sets the group to connect to. Required.
  ///
  /// @param value the group ID
  /// @return this builder
  public RaftClientBuilder<C, R> group(GroupId value) {
    group = value;
    return this;
  }

  /// Sets the cluster that the nodes must belong to. The client avoids a node of any other, and its
  /// calls end as `NotCommitted` if it finds only such nodes. Required over gRPC without TLS; a
  /// certificate names its cluster itself. The check adds a round trip to the client's first call.
  /// The gRPC transport makes the check, but a custom one may ignore
  /// [ClientTransport.Listener#expectedCluster].
  ///
  /// @param value the ID that the hosts were given
  /// @return this builder
  public RaftClientBuilder<C, R> cluster(ClusterId value) {
    cluster = requireNonNull(value, "cluster");
    return this;
  }

  /// For `RaftNode.clientBuilder`: sets the group and addresses to those of a replica, and expects
  /// its cluster and bootstrap ID. Applications rarely need this method.
  ///
  /// If the builder is also given another [#group] or [#cluster], it expects no bootstrap ID. If it
  /// is given another group and other [#addresses], it expects the replica's cluster only if the
  /// transport [needs one][ClientTransport#requiresCluster].
  ///
  /// @param clusterId the replica's cluster
  /// @param groupId the replica's group
  /// @param members addresses as `host:port`
  /// @param bootstrapId returns null until the ID is known; must be thread-safe and must not block
  /// @return this builder
  public RaftClientBuilder<C, R> forReplica(
      ClusterId clusterId,
      GroupId groupId,
      List<String> members,
      Supplier<@Nullable FoundingId> bootstrapId) {
    replica =
        new Replica(
            requireNonNull(clusterId, "clusterId"),
            requireNonNull(groupId, "groupId"),
            List.copyOf(members),
            requireNonNull(bootstrapId, "bootstrapId"));
    return group(groupId).addresses(members);
  }

  /// Sets the codec for plain commands and queries. Typed ones need none.
  ///
  /// @param codec a thread-safe codec
  /// @param <D> the application's command and query type
  /// @return this builder
  // The cast is safe, because only the codec being replaced depends on the command type.
  @SuppressWarnings("unchecked")
  public <D> RaftClientBuilder<D, R> commands(Codec<D> codec) {
    commands = codec;
    return (RaftClientBuilder<D, R>) this;
  }

  /// Sets the codec for the replies to plain commands. Required with [#commands].
  ///
  /// @param codec a thread-safe codec
  /// @param <S> the application's reply type
  /// @return this builder
  // The cast is safe, because only the codec being replaced depends on the reply type.
  @SuppressWarnings("unchecked")
  public <S> RaftClientBuilder<C, S> replies(Codec<S> codec) {
    replies = codec == null ? null : Codec.withReplyFallback(codec);
    return (RaftClientBuilder<C, S>) this;
  }

  /// Removes any codecs, and gives the client the type of a service with typed commands. Only
  /// `submit(TYPE.command(request))` needs that type.
  ///
  /// @return this builder
  @SuppressWarnings("unchecked") // Only the codecs depend on the types.
  public RaftClientBuilder<Command, Reply> typed() {
    commands = null;
    replies = null;
    return (RaftClientBuilder<Command, Reply>) this;
  }

  /// Sets the addresses of one or more nodes, or of a TCP load balancer that spreads connections
  /// over them. The client discovers the other members from them. Required.
  ///
  /// @param values addresses as `host:port`
  /// @return this builder
  public RaftClientBuilder<C, R> addresses(List<String> values) {
    addresses = values;
    return this;
  }

  /// Sets whether the client connects only to its [#addresses] and [#readFrom] node. Use it behind
  /// a load balancer or published ports, where the members' own addresses are unreachable. The
  /// client also works there by default, but it can lose an [#attemptTimeout] before it learns that
  /// those addresses are unreachable.
  ///
  /// @param value true to ignore the addresses that nodes report; false by default
  /// @return this builder
  public RaftClientBuilder<C, R> configuredAddressesOnly(boolean value) {
    configuredAddressesOnly = value;
    return this;
  }

  /// Sets the preferred node, which may be a follower or learner, for queries that do not need the
  /// leader. They use a separate connection. While that node is down, unresponsive, partitioned
  /// from the leader or lagging, they fail over to another node. By default they go to the client's
  /// current node, usually the leader.
  ///
  /// @param address `host:port`; need not be one of [#addresses]
  /// @return this builder
  public RaftClientBuilder<C, R> readFrom(String address) {
    readFrom = requireNonNull(address, "address");
    return this;
  }

  /// Sets whether the client keeps idle connections to all members, so that it can reach a new
  /// leader immediately. Enabled by default. Without them, every client must first connect to the
  /// new leader, which takes longer than a leadership transfer itself. While the client is sending
  /// requests, it tries to reconnect to each unreachable member every one to two
  /// [#attemptTimeout]s. If its first connection takes a tenth of that timeout to open, it also
  /// dials up to four other configured addresses.
  ///
  /// @param value true to keep standby connections
  /// @return this builder
  public RaftClientBuilder<C, R> standby(boolean value) {
    standby = value;
    return this;
  }

  /// Sets the transport. Required.
  ///
  /// @param value may be shared by many clients; closing the client does not close it
  /// @return this builder
  public RaftClientBuilder<C, R> transport(ClientTransport value) {
    transport = value;
    return this;
  }

  /// Sets the clock, timers and threads. By default all clients in the process share a few daemon
  /// threads.
  ///
  /// @param value may be shared by many clients; closing the client does not close it
  /// @return this builder
  public RaftClientBuilder<C, R> environment(ClientEnvironment value) {
    environment = value;
    return this;
  }

  /// Sets the executor that completes futures, one at a time. Defaults to the environment's
  /// callback executor, which also takes over the outcomes that this one delays past their
  /// deadline. With `Runnable::run`, callbacks often run on a transport thread: latency is lower,
  /// but a slow callback stalls all of the transport's connections.
  ///
  /// @param value must eventually run every task that it accepts
  /// @return this builder
  public RaftClientBuilder<C, R> callbackExecutor(Executor value) {
    callbacks = value;
    return this;
  }

  /// Sets the tracer that starts traces for commands; the hosts' tracers continue them. None by
  /// default.
  ///
  /// @param value called for each command on the submitting thread
  /// @return this builder
  public RaftClientBuilder<C, R> tracer(Tracer value) {
    tracer = value;
    return this;
  }

  /// Sets the total time limit of a call, including connecting, opening the session, elections and
  /// retries.
  ///
  /// @param value 1 ms to 24 h; 10 s by default
  /// @return this builder
  public RaftClientBuilder<C, R> timeout(Duration value) {
    timeout = value;
    return this;
  }

  /// Sets how long a node may be unresponsive before the client tries another. It is also the base
  /// delay for resending a single unanswered command, and should be at least the election timeout.
  /// A query may take longer: it is not resent while its node answers probes. A large command gets
  /// this time again for each 256 KiB, because it may be crossing a slow link. A connection that
  /// takes longer to open is still used, unless another node has served the client by then.
  ///
  /// @param value 1 ms to 24 h; 1 s by default
  /// @return this builder
  public RaftClientBuilder<C, R> attemptTimeout(Duration value) {
    attemptTimeout = value;
    return this;
  }

  /// Sets how long the client waits before it retries after a failure that does not tell it where
  /// the leader is. The delay has random jitter and doubles after each failure. While the client
  /// tries one node after another to find the leader, it doubles only after every third node.
  ///
  /// @param first the initial delay, 1 ms to 24 h; 10 ms by default
  /// @param max the maximum delay, from the initial delay to 24 h; 200 ms by default
  /// @return this builder
  public RaftClientBuilder<C, R> backOff(Duration first, Duration max) {
    backOff = first;
    maxBackOff = max;
    return this;
  }

  /// Limits the number of pending calls. Keep it below the group's `maxRepliesPerSession`.
  ///
  /// Further calls end as `NotCommitted(Overloaded)`, unless [#waitForCapacity] is set. A future is
  /// refused immediately. A blocking call first waits for capacity, in arrival order, for up to a
  /// tenth of the [#timeout]. No future overtakes a waiting call.
  ///
  /// @param value 1 to 1,048,576; 2,048 by default
  /// @return this builder
  public RaftClientBuilder<C, R> maxInFlight(int value) {
    maxInFlight = value;
    return this;
  }

  /// Limits the total encoded size of pending calls. Further calls wait or are refused, as they are
  /// beyond [#maxInFlight].
  ///
  /// @param value bytes, at least 1; 64 MiB by default
  /// @return this builder
  public RaftClientBuilder<C, R> maxInFlightBytes(long value) {
    maxInFlightBytes = value;
    return this;
  }

  /// Sets whether a call beyond [#maxInFlight] or [#maxInFlightBytes] waits for its whole
  /// [#timeout] instead of being refused. Calls are admitted in order.
  ///
  /// `submit` and `query` then block until the call is admitted, which slows a producer to the
  /// speed of the group. Do not call them from an event loop, or from the callbacks of a node. An
  /// interrupt ends a waiting call as `NotCommitted(TimedOut)` and stays set.
  ///
  /// The callbacks of this and other clients never block. Their calls are queued, up to another
  /// `maxInFlight` calls and `maxInFlightBytes`, and are refused beyond that.
  ///
  /// @param value true to wait; false by default
  /// @return this builder
  public RaftClientBuilder<C, R> waitForCapacity(boolean value) {
    waitForCapacity = value;
    return this;
  }

  /// Limits the encoded size of one command or query. Set it to the group's limit.
  ///
  /// @param value bytes, 1 to 64 MiB; 4 MiB by default
  /// @return this builder
  public RaftClientBuilder<C, R> maxCommandBytes(int value) {
    maxCommandBytes = value;
    return this;
  }

  /// Opens the client, which connects on its first call.
  ///
  /// @return an open client
  /// @throws ConfigException listing every missing or invalid setting
  // The codec casts are safe, because commands() and replies() derived C and R from the codecs.
  @SuppressWarnings("unchecked")
  public RaftClient<C, R> open() {
    check();
    ClientEnvironment given = environment;
    ClientEnvironment effective = given == null ? SharedClientThreads.acquire() : given;
    return new RaftClient<>(
        (Codec<C>) (commands == null ? Command.codec(List.of()) : commands),
        (Codec<R>) replies,
        limits(),
        requireNonNull(transport),
        effective,
        callbacks,
        tracer,
        given == null ? SharedClientThreads::release : () -> {});
  }

  private void check() {
    Problems problems = new Problems("RaftClient");
    problems.given("group", group, "set the ID of the group to connect to");
    if (commands != null || replies != null) {
      problems.given("commands", commands, "set the codec for commands and queries");
      problems.given("replies", replies, "set the codec for replies");
    }
    problems.given("transport", transport, "set a ClientTransport");
    if (transport != null && transport.requiresCluster()) {
      problems.given(
          "cluster",
          expectedCluster(),
          "without TLS, set the cluster ID that the hosts were given, so that an outdated address"
              + " cannot lead to another cluster");
    }
    problems.unless(
        addresses != null
            && !addresses.isEmpty()
            && addresses.stream().noneMatch(address -> address == null || address.isBlank()),
        "addresses=%s must be at least one host:port, none of them blank",
        addresses);
    problems.unless(
        readFrom == null || !readFrom.isBlank(),
        "readFrom='%s' must be a host:port; omit it to send reads and writes to the" + " same node",
        String.valueOf(readFrom));
    checkAddresses(problems);
    problems.within("timeout", timeout, MIN_DURATION, MAX_DURATION);
    problems.within("attemptTimeout", attemptTimeout, MIN_DURATION, MAX_DURATION);
    boolean backOffValid = problems.within("backOff", backOff, MIN_DURATION, MAX_DURATION);
    if (problems.within("maxBackOff", maxBackOff, MIN_DURATION, MAX_DURATION) && backOffValid) {
      problems.unless(
          backOff.compareTo(maxBackOff) <= 0,
          "backOff=%s is over maxBackOff=%s: lower the initial delay or raise the " + "maximum",
          backOff,
          maxBackOff);
    }
    problems.within("maxInFlight", maxInFlight, 1, MAX_IN_FLIGHT);
    problems.within("maxInFlightBytes", maxInFlightBytes, 1, Long.MAX_VALUE);
    problems.within("maxCommandBytes", maxCommandBytes, 1, MAX_COMMAND_BYTES);
    problems.throwIfAny();
  }

  private void checkAddresses(Problems problems) {
    ClientTransport validator = transport;
    if (validator == null || addresses == null) {
      return;
    }
    for (String address : Stream.concat(addresses.stream(), Stream.ofNullable(readFrom)).toList()) {
      String problem = address == null || address.isBlank() ? null : validator.problem(address);
      problems.unless(problem == null, "%s", problem);
    }
  }

  private @Nullable ClusterId expectedCluster() {
    if (cluster != null || replica == null) {
      return cluster;
    }
    boolean isNearby = replica.group().equals(group) || replica.addresses().equals(addresses);
    return isNearby || requireNonNull(transport).requiresCluster() ? replica.cluster() : null;
  }

  private ClientLimits limits() {
    ClusterId expectedCluster = expectedCluster();
    Supplier<@Nullable FoundingId> bootstrapId = () -> null;
    if (replica != null
        && replica.cluster().equals(expectedCluster)
        && replica.group().equals(group)) {
      bootstrapId = replica.bootstrapId();
    }
    return new ClientLimits(
        requireNonNull(group),
        expectedCluster,
        bootstrapId,
        List.copyOf(new LinkedHashSet<>(addresses)),
        readFrom,
        configuredAddressesOnly,
        standby,
        timeout.toNanos(),
        attemptTimeout.toNanos(),
        backOff.toNanos(),
        maxBackOff.toNanos(),
        maxInFlight,
        maxInFlightBytes,
        waitForCapacity,
        maxCommandBytes);
  }
}
