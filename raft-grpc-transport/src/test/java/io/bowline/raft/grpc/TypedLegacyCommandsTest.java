package io.bowline.raft.grpc;

import static io.bowline.raft.grpc.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.CommittedBatch;
import io.bowline.raft.GroupBuilder;
import io.bowline.raft.StateMachine;
import io.bowline.raft.codec.JacksonCodec;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.CommandType;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.Reply;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.Test;

/**
 * Tests that a legacy codec also protects old members from a changed request of a typed command.
 */
class TypedLegacyCommandsTest {
  record OldOrder(String item) {}

  record Order(String item, String gift) {}

  private static final CommandType<OldOrder, Long> OLD_ORDER =
      CommandType.of("order", JacksonCodec.of(OldOrder.class), Codec.int64());
  private static final CommandType<Order, Long> ORDER =
      CommandType.of("order", JacksonCodec.of(Order.class).omittingNulls(), Codec.int64());

  private static final class Shop implements StateMachine<Command, Reply> {
    @Override
    public void apply(CommittedBatch<Command, Reply> batch) {
      while (batch.next()) {
        batch.reply(ORDER.reply(batch.index()));
      }
    }

    @Override
    public Reply query(Command query) {
      return ORDER.reply(0L);
    }
  }

  private static GroupBuilder<Command, Reply> shop(LocalCluster.Node node, boolean isUpgraded) {
    Codec<Command> old = Command.codec(List.of(OLD_ORDER));
    GroupBuilder<Command, Reply> group =
        node.group(new Shop())
            .replies(Reply.codec(List.of(ORDER)))
            .config(StableLeader.config().build());
    return isUpgraded
        ? group.commands(Command.codec(List.of(ORDER))).applicationLevel(2).legacyCommands(1, old)
        : group.commands(old);
  }

  @Test
  void changedRequestIsRefusedWhileTheGroupIsAtTheOldLevel() {
    AtomicBoolean upgraded = new AtomicBoolean();
    NodeId id = NodeId.of("n1");
    try (var cluster = LocalCluster.start(1, node -> shop(node, upgraded.getAndSet(true)))) {
      cluster.restart(id);
      Command plain = ORDER.command(new Order("tea", null));
      await().until(() -> cluster.node(id).read(plain).join().hasReply());
      assertThat(cluster.node(id).propose(plain).join().hasReply()).isTrue();

      assertThat(cluster.node(id).propose(ORDER.command(new Order("tea", "for Ada"))).join())
          .asString()
          .contains("Invalid", "The codec of level 1 cannot decode it", "gift");
    }
  }
}
