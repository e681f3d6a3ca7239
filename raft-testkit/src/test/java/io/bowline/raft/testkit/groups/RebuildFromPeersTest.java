package io.bowline.raft.testkit.groups;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.groups.DamageCluster.Layout;
import io.bowline.raft.testkit.groups.DamageCluster.Machine;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class RebuildFromPeersTest {
  @ParameterizedTest
  @EnumSource
  void refusesToStartByDefault(Layout layout) {
    Machine damaged = new DamageCluster(1, layout).startAndFill().machines.get(0);
    damaged.crash();
    for (ByteKind kind : ByteKind.values()) {
      if (kind.existsIn(layout) && kind != ByteKind.ENTRY) {
        damaged.flip(kind);
      }
    }

    damaged.start();

    assertThat(damaged.refusal).hasMessageContaining("damaged-log.md");
  }
}
