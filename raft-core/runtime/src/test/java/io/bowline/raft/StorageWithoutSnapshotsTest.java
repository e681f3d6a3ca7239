package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.RaftStorage;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.StorageProvider;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// A storage without snapshots would forget that its replica is outvoted.
class StorageWithoutSnapshotsTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final GroupId GROUP = GroupId.of("g");
  private static final Membership ALONE = Membership.of(Member.voter(SELF, "local:1"));

  @Test
  void isRefusedWithTheRemedy(@TempDir Path path) throws RaftException {
    StorageProvider files =
        new SegmentedStorage(new FileDisk(), path, StorageOptions.defaults(), Runnable::run);
    StateMachineWithHooks machine = new StateMachineWithHooks();
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = network.host(SELF).open()) {
      GroupBuilder<?, ?> group =
          host.group(GROUP, machine)
              .commands(machine.commands())
              .replies(machine.replies())
              .storage(hideSnapshots(StorageProvider.class, files));

      assertThatExceptionOfType(RaftException.class)
          .isThrownBy(() -> group.bootstrap(ALONE))
          .withMessageContaining("snapshots() returned null: return a SnapshotFiles");
    }
  }

  private static <T> T hideSnapshots(Class<T> type, T target) {
    return type.cast(
        Proxy.newProxyInstance(
            type.getClassLoader(),
            new Class<?>[] {type},
            (_, method, arguments) ->
                switch (method.getName().equals("snapshots")
                    ? null
                    : method.invoke(target, arguments)) {
                  case StorageProvider provider -> hideSnapshots(StorageProvider.class, provider);
                  case RaftStorage storage -> hideSnapshots(RaftStorage.class, storage);
                  case Object other -> other;
                  case null -> null;
                }));
  }
}
