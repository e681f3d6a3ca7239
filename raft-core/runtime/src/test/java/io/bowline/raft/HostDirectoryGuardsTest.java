package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.bowline.raft.host.common.HostMessage;
import io.bowline.raft.host.common.HostMessageCodec;
import io.bowline.raft.model.EntryId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.protocol.Ballot;
import io.bowline.raft.protocol.EntryBatch.MembershipAt;
import io.bowline.raft.protocol.SnapshotId;
import io.bowline.raft.protocol.SnapshotMeta;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.snapshot.Snapshots;
import io.bowline.raft.transport.Transport;
import io.bowline.raft.transport.TransportHandler;
import java.io.IOException;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests that a host refuses to serve its groups if its data directory is missing, as with an
/// unmounted disk, or has been replaced by an older copy.
class HostDirectoryGuardsTest {
  private static final GroupFactory FACTORY =
      (host, group) -> host.group(group, new StateMachineWithHooks());

  @TempDir Path mountPoint;

  @Test
  void refusesAnEmptyOrMissingDirectoryAndWritesNothing() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      for (Path path : List.of(mountPoint, mountPoint.resolve("data"))) {
        assertThatThrownBy(() -> host.resumeDirectory(path, StorageFixture.SMALL, FACTORY))
            .hasMessageContaining(path.toString())
            .isInstanceOfSatisfying(
                RaftException.class,
                e -> assertThat(e.reason()).isEqualTo(RaftException.Reason.NO_DIRECTORY));
      }
    }
    assertThat(mountPoint).isEmptyDirectory();
  }

  @Test
  void opensAnExistingDirectory() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      host.directory(mountPoint, StorageFixture.SMALL, FACTORY)
          .place(StorageFixture.GROUP)
          .bootstrap(
              StorageFixture.CLUSTER,
              StorageFixture.GROUP,
              StorageFixture.NODE,
              StorageFixture.INITIAL,
              new SplittableRandom(1))
          .close();
    }
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      assertThat(host.resumeDirectory(mountPoint, StorageFixture.SMALL, FACTORY).groups())
          .containsExactly(StorageFixture.GROUP);
    }
  }

  @Test
  void markingOneGroupAsARestoredCopyHaltsOtherGroupsInTheDirectory() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      HostDirectory directory = host.directory(mountPoint, StorageFixture.SMALL, FACTORY);
      GroupId other = GroupId.of("other");
      StateMachineWithHooks machine = new StateMachineWithHooks();
      CompletableFuture<String> haltReason = new CompletableFuture<>();
      host.group(other, machine)
          .commands(machine.commands())
          .replies(machine.replies())
          .storage(directory.place(other))
          .listener(
              new RaftListener() {
                @Override
                public void halted(String reason) {
                  haltReason.complete(reason);
                }
              })
          .join();

      try (var copy = createReplica(directory)) {
        copy.fence("restored copy");
      }

      assertThat(haltReason).succeedsWithin(Duration.ofSeconds(60)).isEqualTo("restored copy");
    }
  }

  @Test
  void fenceWhileAGroupIsOpeningHaltsIt() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      HostDirectory directory = host.directory(mountPoint, StorageFixture.SMALL, FACTORY);
      GroupId other = GroupId.of("other");
      StorageProvider fencedOnceOpen =
          proxy(
              StorageProvider.class,
              (_, method, arguments) -> {
                Object result = method.invoke(directory.place(other), arguments);
                if (result instanceof RaftStorage) {
                  try (RaftStorage copy = createReplica(directory)) {
                    copy.fence("restored copy");
                  }
                }
                return result;
              });

      RaftNode<?, ?> node = describe(host, other).storage(fencedOnceOpen).join();

      assertThat(node.runtime().haltedBecause()).isEqualTo("restored copy");
    }
  }

  @Test
  void storageMayCallItsListenersDuringRegistration() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      StorageProvider real =
          host.directory(mountPoint, StorageFixture.SMALL, FACTORY).place(StorageFixture.GROUP);
      StorageProvider failing =
          proxy(
              StorageProvider.class,
              (_, method, arguments) -> {
                Object result = method.invoke(real, arguments);
                return result instanceof RaftStorage storage ? fullAndFailed(storage) : result;
              });

      RaftNode<?, ?> node = describe(host, StorageFixture.GROUP).storage(failing).join();

      assertThat(node.runtime().logClosed()).succeedsWithin(Polling.PATIENCE);
      assertThat(node.runtime().haltedBecause()).contains("fsync failed");
    }
  }

  @Test
  void errorFromTheFactoryFailsOnlyItsGroup() throws Exception {
    GroupId broken = GroupId.of("broken");
    GroupFactory factory =
        (host, group) -> {
          if (group.equals(broken)) {
            throw new UnsatisfiedLinkError("no native library");
          }
          return describe(host, group);
        };
    Membership alone = Membership.of(Member.voter(StorageFixture.NODE, "local:1"));
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      HostDirectory directory = host.directory(mountPoint, StorageFixture.SMALL, factory);
      for (GroupId group : List.of(broken, StorageFixture.GROUP)) {
        describe(host, group).storage(directory.place(group)).bootstrap(alone).close();
      }

      var outcome = directory.resumeAll(_ -> {});

      assertThat(outcome).succeedsWithin(Polling.PATIENCE);
      assertThat(outcome.join().problems().get(broken)).contains("no native library");
      assertThat(host.groups()).containsOnlyKeys(StorageFixture.GROUP);
    }
  }

  @Test
  void snapshotOfANewerLevelIsRefusedBeforeTheLogIsReset() throws Exception {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = open(network)) {
      HostDirectory directory = host.directory(mountPoint, StorageFixture.SMALL, FACTORY);
      try (RaftStorage storage = StorageFixture.completeBootstrap(createReplica(directory))) {
        CompletableFuture<Boolean> saved = new CompletableFuture<>();
        storage.saveBallot(new Ballot(3, null), error -> saved.complete(error == null));
        assertThat(saved.join()).isTrue();
        Membership initial = StorageFixture.bootstrapRecord(storage);
        Membership raised = new Membership(initial.members(), initial.settings().withLevels(1, 2));
        EntryId last = new EntryId(5, 3);
        SnapshotMeta meta =
            new SnapshotMeta(
                new SnapshotId(1, 5), last, 0, initial, new MembershipAt(last, raised));
        try (var writer =
            Objects.requireNonNull(storage.snapshots()).create(meta, Snapshots.FREE)) {
          writer.sessions().write(0);
          writer.state(0).write(0);
          writer.publish();
        }
      }
      long liveBytes = directory.liveBytes();

      assertThatThrownBy(
              describe(host, StorageFixture.GROUP).storage(directory.place(StorageFixture.GROUP))
                  ::resume)
          .hasMessageContaining("needs application level 2");
      assertThat(directory.liveBytes()).isEqualTo(liveBytes);
    }
  }

  @Test
  void uncheckedExceptionFromTransportStartStopsTheThreads() {
    NodeId node = NodeId.of("unstarted");
    Callable<Boolean> hasThreads =
        () ->
            Thread.getAllStackTraces().keySet().stream()
                .anyMatch(thread -> thread.getName().startsWith("unstarted-"));
    Transport broken =
        proxy(
            Transport.class,
            (_, _, arguments) -> {
              // The host starts its threads on demand. Send it a request that starts its timer
              // thread, so that there is a thread to stop when the transport then fails to start.
              HostMessage request =
                  new HostMessage.Guarded(
                      0, null, null, new HostMessage.CreateReplica(1, StorageFixture.GROUP, null));
              ((TransportHandler) arguments[1])
                  .onHostMessage(node, HostMessageCodec.encode(request));
              assertThat(hasThreads.call()).isTrue();
              throw new IllegalStateException("broken transport");
            });

    assertThatThrownBy(
            RaftHost.builder().cluster(StorageFixture.CLUSTER).node(node).transport(broken)::open)
        .hasMessage("broken transport");
    await().until(() -> !hasThreads.call());
  }

  @SuppressWarnings("unchecked")
  private static RaftStorage fullAndFailed(RaftStorage storage) {
    return proxy(
        RaftStorage.class,
        (_, method, arguments) -> {
          if (method.getName().equals("onDiskSpace")) {
            ((RaftStorage.DiskSpaceListener) arguments[0])
                .diskSpaceChanged(new IOException("disk full"));
          } else if (method.getName().equals("onFailure")) {
            ((Consumer<IOException>) arguments[0]).accept(new IOException("fsync failed"));
          }
          return method.invoke(storage, arguments);
        });
  }

  private static <T> T proxy(Class<T> type, InvocationHandler handler) {
    return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, handler));
  }

  private static GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    StateMachineWithHooks machine = new StateMachineWithHooks();
    return host.group(group, machine).commands(machine.commands()).replies(machine.replies());
  }

  private static RaftStorage createReplica(HostDirectory directory) throws IOException {
    return directory
        .place(StorageFixture.GROUP)
        .bootstrap(
            StorageFixture.CLUSTER,
            StorageFixture.GROUP,
            StorageFixture.NODE,
            StorageFixture.INITIAL,
            new SplittableRandom(1));
  }

  private static RaftHost open(LoopbackNetwork network) throws RaftException {
    return RaftHost.builder()
        .cluster(StorageFixture.CLUSTER)
        .node(StorageFixture.NODE)
        .transport(network.transport("local:1"))
        .open();
  }
}
