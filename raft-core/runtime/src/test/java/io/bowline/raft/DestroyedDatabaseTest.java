package io.bowline.raft;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.FoundingId;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.storage.StorageOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests the default of [GroupFactory#destroyed].
class DestroyedDatabaseTest {
  private static final NodeId SELF = NodeId.of("n1");
  private static final GroupId TENANT = GroupId.of("tenant");
  private static final GroupId OTHER = GroupId.of("other");

  @TempDir Path root;
  @AutoClose private final LoopbackNetwork network = new LoopbackNetwork();
  @AutoClose private RaftHost host;
  private volatile GroupFactory factory = (on, id) -> describe(on, id, id);

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void emptiesOnlyTheDatabaseAndFollowsNoLink(boolean restarts) throws Exception {
    start(factory);
    FoundingId id = create(TENANT);
    create(OTHER);
    Path notes = Files.writeString(database(TENANT).resolveSibling("notes"), "kept");
    Files.createSymbolicLink(database(TENANT).resolve("tables/link"), database(OTHER));
    if (restarts) {
      host.close();
      start(factory);
    }

    assertThat(destroy(id)).isEmpty();

    assertThat(database(TENANT)).isEmptyDirectory();
    assertThat(database(OTHER).resolve("tables/rows")).exists();
    assertThat(notes).exists();
  }

  @Test
  void needsNoDescriptionOfAGroupThatHasOpened() throws Exception {
    start((on, id) -> factory.describe(on, id));
    FoundingId id = create(TENANT);
    factory =
        (_, _) -> {
          throw new IllegalStateException("no such tenant");
        };

    assertThat(destroy(id)).isEmpty();
    assertThat(database(TENANT)).isEmptyDirectory();
  }

  @Test
  void failsUntilADatabaseThatIsALinkIsRemoved() throws Exception {
    Path target = Files.createDirectory(root.resolve("target"));
    Files.createDirectory(database(TENANT).getParent());
    Files.createSymbolicLink(database(TENANT), target);
    start(factory);
    FoundingId id = create(TENANT);

    assertThat(destroy(id)).singleElement().asString().contains("is a symbolic link");
    assertThat(target.resolve("tables/rows")).exists();

    Files.delete(database(TENANT));
    assertThat(destroy(id)).isEmpty();
  }

  @Test
  void keepsADatabaseThatAnotherGroupUses() throws Exception {
    start((on, id) -> describe(on, id, OTHER));
    create(OTHER);

    assertThat(destroy(create(TENANT))).singleElement().asString().contains("group 'other'");
    assertThat(database(OTHER).resolve("tables/rows")).exists();
  }

  @Test
  void overrideReplacesTheDefault() throws Exception {
    start(
        new GroupFactory() {
          @Override
          public GroupBuilder<?, ?> describe(RaftHost on, GroupId id) {
            return factory.describe(on, id);
          }

          @Override
          public void destroyed(RaftHost on, GroupId id) {}
        });

    assertThat(destroy(create(TENANT))).isEmpty();
    assertThat(database(TENANT).resolve("tables/rows")).exists();
  }

  private void start(GroupFactory groups) throws RaftException {
    host = network.host(SELF).open();
    host.directory(
        root.resolve("log"), StorageOptions.defaults().withSegmentBytes(64 << 10), groups);
  }

  private GroupBuilder<?, ?> describe(RaftHost on, GroupId id, GroupId folder) {
    return on.group(id, DestroyedDatabaseTest::openDatabase)
        .commands(Codec.utf8())
        .replies(Codec.int64())
        .directory(root.resolve(folder.value()));
  }

  private static StateMachine<String, Long> openDatabase(Path path) throws IOException {
    Files.writeString(Files.createDirectories(path.resolve("tables")).resolve("rows"), "secret");
    return new CountingMachine();
  }

  private Path database(GroupId id) {
    return root.resolve(id.value()).resolve("database");
  }

  private FoundingId create(GroupId id) {
    Membership alone = Membership.of(Member.voter(SELF, host.address()));
    assertThat(admin().create(id, alone).join().problems()).isEmpty();
    return host.groups().get(id).runtime().bootstrapId();
  }

  private Collection<String> destroy(FoundingId id) {
    return admin().destroy(TENANT, id, List.of(SELF)).join().problems().values();
  }

  private GroupAdmin admin() {
    return GroupAdmin.of(host, Duration.ofMinutes(1));
  }
}
