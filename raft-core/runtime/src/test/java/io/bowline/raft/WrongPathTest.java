package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import io.bowline.raft.disk.FileDisk;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.directory.StorageFixture;
import io.bowline.raft.storage.segmented.SegmentedStorage;
import java.nio.file.Files;
import java.nio.file.Path;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;

/// Tests that a start on a wrong path fails, and does not serve an empty group.
class WrongPathTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final GroupId GROUP = GroupId.of("g");
  private static final Membership ALONE = Membership.of(Member.voter(SELF, "local:1"));

  enum Layout {
    GROUP,
    HOST,
    /// A group directory that is opened through a provider, as under a wrapper.
    PROVIDED
  }

  @TempDir Path volume;

  @ParameterizedTest
  @EnumSource
  void createsTheDirectoryButNotItsParent(Layout layout) throws Exception {
    Path parent = volume.resolve("unmounted");

    assertRefused(() -> start(layout, parent.resolve("data")), parent + " does not exist");
    assertThat(volume).isEmptyDirectory();

    start(layout, Files.createDirectory(parent).resolve("data"));
    assertThat(parent.resolve("data")).isNotEmptyDirectory();
  }

  @ParameterizedTest
  @CsvSource({
    "GROUP, data/raft, HOST, data",
    "GROUP, data, HOST, data/raft",
    "HOST, data/raft, GROUP, data",
    "HOST, data, GROUP, data/raft",
    "HOST, data, HOST, data/raft",
    "GROUP, data, GROUP, data/raft",
    "GROUP, data, PROVIDED, data/raft",
    "GROUP, data/raft, PROVIDED, data",
    "HOST, data, PROVIDED, data/raft"
  })
  void refusesToStartEmptyOneLevelOffExistingData(
      Layout stored, String storedIn, Layout started, String startedIn) throws Exception {
    Files.createDirectory(volume.resolve("data"));
    start(stored, volume.resolve(storedIn));

    assertRefused(
        () -> start(started, volume.resolve(startedIn)), volume.resolve(storedIn) + " holds");

    start(stored, volume.resolve(storedIn));
  }

  @ParameterizedTest
  @CsvSource({"GROUP, identity", "GROUP, identity/key", "HOST, identity", "HOST, identity/key"})
  void startsBesideAnIdentityOfTheApplication(Layout layout, String name) throws Exception {
    Path file = volume.resolve(name);
    Files.createDirectories(file.getParent());
    Files.writeString(file, "the application's own");

    start(layout, volume.resolve("raft"));

    assertThat(volume.resolve("raft")).isNotEmptyDirectory();
  }

  private static void assertRefused(ThrowingCallable start, String message) {
    assertThatExceptionOfType(RaftException.class)
        .isThrownBy(start)
        .withMessageContaining(message)
        .extracting(RaftException::reason)
        .isEqualTo(RaftException.Reason.NO_DIRECTORY);
  }

  private static void start(Layout layout, Path path) throws RaftException {
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host = network.host(SELF).open()) {
      if (layout == Layout.GROUP) {
        describe(host, GROUP).directory(path).bootstrapOrResume(ALONE);
      } else if (layout == Layout.PROVIDED) {
        describe(host, GROUP)
            .storage(
                new SegmentedStorage(
                    new FileDisk(), path, StorageOptions.defaults(), Runnable::run))
            .bootstrapOrResume(ALONE);
      } else {
        HostDirectory shared = host.directory(path, StorageFixture.SMALL, WrongPathTest::describe);
        describe(host, GROUP).storage(shared.place(GROUP)).bootstrapOrResume(ALONE);
      }
    }
  }

  private static GroupBuilder<?, ?> describe(RaftHost host, GroupId group) {
    StateMachineWithHooks machine = new StateMachineWithHooks();
    return host.group(group, machine).commands(machine.commands()).replies(machine.replies());
  }
}
