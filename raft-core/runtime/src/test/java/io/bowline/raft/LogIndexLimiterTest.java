package io.bowline.raft;

import static io.bowline.raft.OneNodeGroups.committed;
import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.storage.StorageOptions;
import io.bowline.raft.storage.shared.SharedLog;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class LogIndexLimiterTest {
  private static final int MAX_WRITES = 48;
  private static final long LIMIT = (long) MAX_WRITES * SharedLog.INDEX_BYTES_PER_WRITE;

  @Test
  void largeGroupsCompactLongBeforeTheirSnapshotIntervalAndASmallOneIsLeftAlone(@TempDir Path root)
      throws Exception {
    try (OneNodeGroups groups = new OneNodeGroups(root)) {
      RaftHost host = groups.host(_ -> {});
      host.indexLimiter.setLimit(LIMIT);
      GroupFactory factory =
          (on, id) ->
              on.group(id, new CountingMachine())
                  .commands(Codec.utf8())
                  .replies(Codec.int64())
                  .config(OneNodeGroups.CONFIG);
      HostDirectory directory = host.directory(root, StorageOptions.defaults(), factory);
      List<RaftNode<String, Long>> nodes = new ArrayList<>();
      for (String name : List.of("quiet", "a", "b")) {
        GroupId id = GroupId.of(name);
        @SuppressWarnings("unchecked") // the factory above fixes the types
        var group = (GroupBuilder<String, Long>) factory.describe(host, id);
        Membership self = Membership.of(Member.voter(host.node(), "local:1"));
        nodes.add(OneNodeGroups.awaitServing(group.storage(directory.place(id)).bootstrap(self)));
      }
      Runnable write = () -> nodes.subList(1, 3).forEach(node -> committed(node.propose("x")));

      for (int i = 0; i < MAX_WRITES; i++) {
        write.run();
      }

      await()
          .until(() -> {
            write.run();
            return host.indexLimiter.indexBytes() <= LIMIT;
          });
      assertThat(nodes.getFirst().runtime().snapshots().newest()).isNull();

      // One snapshot frees nothing. A group that stays idle after it must still be able to shrink.
      RaftNode<String, Long> idle = nodes.getFirst();
      host.indexLimiter.setLimit(Long.MAX_VALUE);
      for (int i = 0; i < 2 * MAX_WRITES; i++) {
        committed(idle.propose("x"));
      }
      host.indexLimiter.setLimit(LIMIT);
      await()
          .until(() -> {
            write.run();
            return host.indexLimiter.indexBytes() <= LIMIT;
          });
    }
  }
}
