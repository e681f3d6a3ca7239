package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Creates hosts with single-node groups on real files, for tests of how the library calls user
/// code.
final class OneNodeGroups implements AutoCloseable {
  static final Membership SINGLE_MEMBER = Membership.of(Member.voter(NodeId.of("n1"), "local:1"));
  static final RaftConfig CONFIG = StableLeader.soleVoterConfig().build();

  /// Short timeouts, for tests that accept any outcome of a request.
  static final RaftConfig QUICK =
      RaftConfig.builder()
          .heartbeatInterval(Duration.ofMillis(10))
          .electionTimeout(Duration.ofMillis(30))
          .proposalTimeout(Duration.ofSeconds(3))
          .build();

  private final Path directory;
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<RaftHost> hosts = new ArrayList<>();

  OneNodeGroups(Path directory) {
    this.directory = directory;
  }

  RaftHost host(Consumer<RaftHost.Builder> configure) throws RaftException {
    RaftHost.Builder builder =
        RaftHost.builder()
            .cluster(ClusterId.of("c"))
            .node(NodeId.of("n1"))
            .transport(network.transport("local:1"));
    configure.accept(builder);
    RaftHost host = builder.open();
    hosts.add(host);
    return host;
  }

  GroupBuilder<String, Long> group(RaftHost host, String id, CountingMachine machine) {
    return host.group(GroupId.of(id), machine)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .config(CONFIG)
        .directory(directory.resolve(id));
  }

  /// Waits until the node is leader and has applied one command.
  static RaftNode<String, Long> awaitServing(RaftNode<String, Long> node) {
    commit(() -> node, "first");
    return node;
  }

  /// Commits a command on the current leader, and returns the reply. Repeats a refused command, but
  /// fails on an unknown outcome, because that command may have been applied.
  static <R> R commit(Supplier<RaftNode<String, R>> leader, String command) {
    return committed(CompletableFuture.completedFuture(proposeUntilAccepted(leader, command)));
  }

  /// Proposes a command until it is not refused.
  static <R> Outcome<R> proposeUntilAccepted(Supplier<RaftNode<String, R>> leader, String command) {
    return await()
        .pollInterval(Duration.ofMillis(5))
        .until(
            () -> outcome(leader.get().propose(command)),
            outcome -> !(outcome instanceof Outcome.NotCommitted));
  }

  static <R> Outcome<R> outcome(CompletableFuture<Outcome<R>> call) {
    return call.orTimeout(60, SECONDS).join();
  }

  static <R> R committed(CompletableFuture<Outcome<R>> call) {
    Outcome<R> outcome = outcome(call);
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<R>) outcome).reply();
  }

  @Override
  public void close() {
    hosts.forEach(RaftHost::close);
    network.close();
  }
}
