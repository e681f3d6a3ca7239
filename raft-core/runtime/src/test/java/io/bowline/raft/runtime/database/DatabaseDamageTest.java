package io.bowline.raft.runtime.database;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.disk.StorageException;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import java.io.IOException;
import org.junit.jupiter.api.Test;

class DatabaseDamageTest {
  private final NodeId self = NodeId.of("n1");
  private final DatabaseDamage damage =
      new DatabaseDamage(
          new GuardedEnvironment(new ManualEnvironment(), GroupId.of("g"), self),
          /* rebuildsFromPeers= */ false,
          () -> Membership.of(Member.voter(self, "local:1")),
          _ -> false,
          (_, _) -> {});

  @Test
  void badSectorOfAReplacedDatabaseDoesNotExplainLaterDamage() {
    damage.onReadFailed(StorageException.unreadable("a bad sector", new IOException("EIO")));
    assertThat(damage.mayBeIntact()).isTrue();

    damage.onRecreated();
    damage.onReadFailed(new StorageException("a table file is missing"));

    assertThat(damage.isDamaged()).isTrue();
    assertThat(damage.mayBeIntact()).isFalse();
  }
}
