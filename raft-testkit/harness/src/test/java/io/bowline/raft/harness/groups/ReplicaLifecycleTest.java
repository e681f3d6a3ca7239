package io.bowline.raft.harness.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.GroupAdmin;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.GroupFactory;
import io.bowline.raft.GroupsOutcome;
import io.bowline.raft.HostDirectory;
import io.bowline.raft.RaftException;
import io.bowline.raft.RaftHost;
import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Payload;
import io.bowline.raft.testkit.disk.SimulatedDisk;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.network.NetworkSettings;
import io.bowline.raft.testkit.network.SimulatedNetwork;
import io.bowline.raft.transport.Transport;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Creates and destroys a replica on one simulated host at the request of another.
class ReplicaLifecycleTest {
  private static final GroupId SHARED = GroupId.of("shared");
  private static final GroupId GROUP = GroupId.of("g");
  private static final NodeId TARGET = Names.id(1);

  /// An arbitrary value for the ID by which a destroy request says which creation of a group it
  /// means. A replica that has not yet been added to its group does not know that ID, so it accepts
  /// any.
  private static final FoundingId ANY_ID = new FoundingId(1, 2);

  private final Simulation simulation = new Simulation(1, null);
  private final SimulatedNetwork network =
      new SimulatedNetwork(simulation, NetworkSettings.faultFree(), 2);
  private final Machine sender = new Machine(0);
  private final Machine target = new Machine(1);
  private final ReplicaRequestDropper stalled = new ReplicaRequestDropper();
  private final List<HostMessage> sent = new ArrayList<>();
  private Predicate<HostMessage> isLost = stalled::drops;
  private int cleanups;
  private boolean cleanupFails;

  @BeforeEach
  void startHosts() {
    sender.start();
    target.start();
    simulation.run(Duration.ofSeconds(5));
  }

  @Test
  void delayedDestroyRequestDoesNotDeleteANewerReplicaOfTheGroup() {
    succeeds(join());
    var late = stalled.start(this::destroy);
    succeeds(destroy());
    succeeds(join());

    stalled.release();

    assertThat(problem(late)).startsWith("stale request");
    assertThat(target.hasReplica()).isTrue();
  }

  @Test
  void lateDestroyIsRefusedAfterTheReceiverRestarts() {
    var late = stalled.start(this::destroy);
    succeeds(join());
    target.restart();

    stalled.release();

    assertThat(problem(late)).startsWith("stale request");
    assertThat(target.hasReplica()).isTrue();
  }

  @Test
  void lateCreateDoesNotReviveADestroyedGroup() {
    var late = stalled.start(this::create);
    succeeds(join());
    succeeds(destroy());

    stalled.release();

    assertThat(problem(late)).startsWith("stale request");
    assertThat(target.hasReplica()).isFalse();
  }

  @Test
  void lateCreateIsRefusedAfterTheReceiverRestarts() {
    var late = stalled.start(this::create);
    succeeds(join());
    succeeds(destroy());
    target.restart();

    stalled.release();

    assertThat(problem(late)).startsWith("stale request");
    assertThat(target.hasReplica()).isFalse();
  }

  @Test
  void lateDestroyIsRefusedAfterAJoinThatChangedNothing() {
    succeeds(join());
    var late = stalled.start(this::destroy);
    simulation.run(Duration.ofSeconds(3));
    succeeds(join());
    stalled.release();

    assertThat(problem(late)).startsWith("stale request");
    assertThat(target.hasReplica()).isTrue();
  }

  @Test
  void lateJoinIsRefusedAfterADestroyThatChangedNothing() {
    var late = stalled.start(this::join);
    simulation.run(Duration.ofSeconds(3));
    succeeds(destroy());
    stalled.release();

    assertThat(problem(late)).startsWith("stale request");
    assertThat(target.hasReplica()).isFalse();
  }

  @Test
  void replayedMessagesChangeNothing() {
    List<HostMessage> joinMessages = messagesOf(this::join);
    List<HostMessage> destroyMessages = messagesOf(this::destroy);

    joinMessages.forEach(this::deliver);
    assertThat(target.hasReplica()).isFalse();

    succeeds(join());
    destroyMessages.forEach(this::deliver);
    assertThat(target.hasReplica()).isTrue();
  }

  @Test
  void delayedRequestSucceedsWhenNothingSupersededIt() {
    succeeds(join());
    var delayed = stalled.start(this::destroy);
    simulation.run(Duration.ofSeconds(10));

    stalled.release();

    succeeds(delayed);
    assertThat(target.hasReplica()).isFalse();
  }

  @Test
  void createWaitsForAHostThatIsStarting() {
    target.cutPower();
    var waiting = create();
    simulation.run(Duration.ofSeconds(3));

    target.start();

    succeeds(waiting);
    assertThat(target.hasReplica()).isTrue();
  }

  @Test
  void retryAfterALostAnswerSucceeds() {
    succeeds(withLostAnswers(this::join));
    succeeds(withLostAnswers(this::destroy));

    assertThat(cleanups).isOne();
  }

  @Test
  void completedCleanupIsNotRepeatedAfterARestart() {
    succeeds(join());
    succeeds(destroy());
    assertThat(cleanups).isOne();

    target.restart();

    assertThat(cleanups).isOne();
  }

  @Test
  void failedCleanupBlocksTheGroupIdUntilItSucceeds() {
    succeeds(join());
    cleanupFails = true;
    assertThat(problem(destroy())).contains("database is busy");
    target.restart();
    assertThat(problem(join())).contains("database is busy");
    assertThat(target.hasReplica()).isFalse();

    cleanupFails = false;

    succeeds(join());
    assertThat(cleanups).isOne();
  }

  @Test
  void afterAPowerCutDuringDestroyCleanupRunsIfAndOnlyIfTheReplicaIsGone() {
    Set<Boolean> survivals = new TreeSet<>();
    for (int step = 1; ; step++) {
      succeeds(join());
      simulation.run(Duration.ofSeconds(3));
      cleanups = 0;
      target.process().disk.arm(step, target::cutPower);
      var _ = destroy();
      simulation.run(Duration.ofMillis(400));
      if (!target.process().life.isDead()) {
        break;
      }
      target.restart();

      assertThat(cleanups == 0).as("data kept after step %d", step).isEqualTo(target.hasReplica());
      survivals.add(target.hasReplica());
    }
    assertThat(survivals).containsExactly(false, true);
  }

  private GroupAdmin admin() {
    RaftHost host = Objects.requireNonNull(sender.process().host);
    return Objects.requireNonNull(host.groups().get(SHARED)).admin().groups();
  }

  private CompletableFuture<GroupsOutcome<NodeId>> create() {
    return admin().create(GROUP, Membership.of(voter(1)));
  }

  private CompletableFuture<GroupsOutcome<NodeId>> join() {
    return admin().join(GROUP, TARGET);
  }

  private CompletableFuture<GroupsOutcome<NodeId>> destroy() {
    return admin().destroy(GROUP, ANY_ID, List.of(TARGET));
  }

  private static Member voter(int slot) {
    return Member.voter(Names.id(slot), Names.address(slot));
  }

  private String problem(CompletableFuture<GroupsOutcome<NodeId>> call) {
    for (int i = 0; i < 1_000 && !call.isDone(); i++) {
      simulation.run(Duration.ofMillis(100));
    }
    assertThat(call).isDone();
    return call.join().problems().getOrDefault(TARGET, "");
  }

  private void succeeds(CompletableFuture<GroupsOutcome<NodeId>> call) {
    assertThat(problem(call)).isEmpty();
  }

  private <T> T withLostAnswers(Supplier<T> call) {
    isLost = HostMessage.Reply.class::isInstance;
    T result = call.get();
    simulation.run(Duration.ofSeconds(5));
    isLost = stalled::drops;
    return result;
  }

  private List<HostMessage> messagesOf(Supplier<CompletableFuture<GroupsOutcome<NodeId>>> call) {
    sent.clear();
    succeeds(call.get());
    return sent.stream()
        .filter(one -> one instanceof HostMessage.Guarded || one instanceof HostMessage.Request)
        .toList();
  }

  private void deliver(HostMessage message) {
    Objects.requireNonNull(sender.transport)
        .sendHostMessage(TARGET, HostMessageCodec.encode(message));
    simulation.run(Duration.ofMillis(200));
  }

  /// A machine with one host directory, and the application that runs on it.
  private final class Machine implements GroupFactory {
    private final int slot;
    private final SimulatedMachine hardware;
    private final SimulatedDisk disk;
    private SimulatedHost.@Nullable Running process;
    private @Nullable Transport transport;

    Machine(int slot) {
      this.slot = slot;
      this.hardware = new SimulatedMachine(simulation, network, slot, 100_001);
      this.disk = hardware.disk;
    }

    SimulatedHost.Running process() {
      return Objects.requireNonNull(process);
    }

    boolean hasReplica() {
      return Objects.requireNonNull(process().directory).groups().contains(GROUP);
    }

    void start() {
      SimulatedMachine.HostProcess started = hardware.start(0);
      process = new SimulatedHost.Running(started, 0);
      RaftHost.Builder builder =
          hardware.hostBuilder(
              started,
              real -> {
                transport = real;
                return lossy(real);
              });
      simulation.run(() -> open(builder));
    }

    private void open(RaftHost.Builder builder) {
      try {
        RaftHost host = builder.open();
        HostDirectory directory =
            host.directory(Path.of("/data/host"), SimulatedMachine.STORAGE, this);
        process().host = host;
        process().directory = directory;
        if (directory.groups().contains(SHARED)) {
          describe(host, SHARED).storage(directory.place(SHARED)).resume();
        } else {
          describe(host, SHARED)
              .storage(directory.place(SHARED))
              .bootstrap(Membership.of(voter(0), voter(1)));
        }
      } catch (RaftException e) {
        throw new AssertionError(e);
      }
    }

    private Transport lossy(Transport real) {
      return (Transport)
          Proxy.newProxyInstance(
              getClass().getClassLoader(),
              new Class<?>[] {Transport.class},
              (_, method, arguments) -> {
                if (method.getParameterCount() == 2 && arguments[1] instanceof Payload bytes) {
                  HostMessage message = Objects.requireNonNull(HostMessageCodec.decode(bytes));
                  sent.add(message);
                  if (isLost.test(message)) {
                    return false;
                  }
                }
                return method.invoke(real, arguments);
              });
    }

    void cutPower() {
      if (!process().life.isDead()) {
        process().life.end();
        process().disk.die();
        network.crashed(process().life);
        disk.powerCut(0);
      }
    }

    void restart() {
      cutPower();
      start();
      simulation.run(Duration.ofSeconds(5));
    }

    @Override
    public GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
      HashingStateMachine replica =
          new HashingStateMachine(new ReferenceGroup(simulation, group, List.of(slot)), slot);
      return host.group(group, replica).commands(Codec.utf8()).replies(Codec.int64());
    }

    @Override
    public void destroyed(RaftHost host, GroupId group) throws IOException {
      assertThat(group).isEqualTo(GROUP);
      assertThat(host.groups()).doesNotContainKey(group);
      if (cleanupFails) {
        throw new IOException("database is busy");
      }
      cleanups++;
    }
  }
}
