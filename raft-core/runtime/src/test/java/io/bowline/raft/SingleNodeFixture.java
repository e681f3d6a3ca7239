package io.bowline.raft;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.CrashDisk;
import io.bowline.raft.disk.Disk;
import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Outcome;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.PauseSkippingEnvironment;
import io.bowline.raft.storage.directory.StorageFixture;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// A single-node group with a [StateMachineWithHooks], stored in memory by default. The node is
/// leader when the constructor returns, and no timeout of [#config] expires unless the test
/// advances the clock.
final class SingleNodeFixture implements AutoCloseable {
  private final LoopbackNetwork network = new LoopbackNetwork();
  private final List<String> halted = new CopyOnWriteArrayList<>();
  private final RaftHost host;
  final PauseSkippingEnvironment clock;
  final StateMachineWithHooks machine = new StateMachineWithHooks();
  final RaftNode<String, Long> node;

  SingleNodeFixture(RaftConfig config) throws Exception {
    this(config, builder -> builder.storage(StorageFixture.on(new CrashDisk())), new FileDisk());
  }

  /// Stores the log in files on the given disk.
  SingleNodeFixture(RaftConfig config, Path directory, Disk disk) throws Exception {
    this(config, builder -> builder.directory(directory), disk);
  }

  private SingleNodeFixture(
      RaftConfig config, Consumer<GroupBuilder<String, Long>> configureStorage, Disk disk)
      throws Exception {
    NodeId self = NodeId.of("n1");
    clock = new PauseSkippingEnvironment("n1", null, disk);
    host = network.host(self, clock).open();
    GroupBuilder<String, Long> group =
        host.group(GroupId.of("counts"), machine)
            .commands(machine.commands())
            .replies(machine.replies())
            .config(config)
            .listener(
                new RaftListener() {
                  @Override
                  public void halted(String reason) {
                    halted.add(reason);
                  }
                });
    try {
      configureStorage.accept(group);
      node = group.bootstrap(Membership.of(Member.voter(self, "local:1")));
      OneNodeGroups.awaitServing(node);
      // The proposal above counts as pending until its callback has returned. Callbacks run in
      // order, so waiting for a status call ensures that the test starts with no pending proposals.
      node.status().orTimeout(60, SECONDS).join();
    } catch (RaftException | RuntimeException | Error e) {
      close();
      throw e;
    }
  }

  static RaftConfig.Builder config() {
    return StableLeader.soleVoterConfig().tailCacheBytes(0);
  }

  /// Advances the clock past the deadlines of the requests that have been made.
  void expireRequests() {
    // The status is answered after the earlier requests have been admitted.
    node.status().orTimeout(60, SECONDS).join();
    clock.advance(StableLeader.PROPOSAL_TIMEOUT.multipliedBy(2));
  }

  List<String> halted() {
    return halted;
  }

  static <R> Outcome<R> outcome(CompletableFuture<Outcome<R>> call) {
    return call.orTimeout(60, SECONDS).join();
  }

  static <R> R committed(CompletableFuture<Outcome<R>> call) {
    Outcome<R> outcome = outcome(call);
    assertThat(outcome).isInstanceOf(Outcome.Committed.class);
    return ((Outcome.Committed<R>) outcome).reply();
  }

  static Refusal refused(CompletableFuture<? extends Outcome<?>> call) {
    Outcome<?> outcome = call.orTimeout(60, SECONDS).join();
    assertThat(outcome).isInstanceOf(Outcome.NotCommitted.class);
    return ((Outcome.NotCommitted<?>) outcome).refusal();
  }

  @Override
  public void close() {
    host.close();
    network.close();
  }
}
