package io.bowline.raft.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/// Tests moving a hash slot between shards, including when the commands of a move arrive twice or
/// late.
class ShardTest {
  private static final String KEY = "k";
  private static final int SLOT = ShardRequest.slotOf(KEY);

  private final Shard from = new Shard();
  private final Shard to = new Shard();

  private static ShardReply step(
      Shard shard, ShardRequest.Op op, long epoch, String after, ShardRequest.Page page) {
    return shard.apply(ShardRequest.step(op, SLOT, epoch, after, page));
  }

  private static ShardReply add(Shard shard, long number) {
    return shard.apply(ShardRequest.on(KEY, ShardRequest.Op.ADD, "5", "caller", number));
  }

  /// Moves the slot and returns the exported page of entries.
  private static ShardRequest.Page move(Shard source, Shard target, long epoch) {
    step(source, ShardRequest.Op.FREEZE, epoch, "", ShardRequest.Page.NONE);
    ShardRequest.Page page =
        step(source, ShardRequest.Op.EXPORT, epoch, "", ShardRequest.Page.NONE).page();
    step(target, ShardRequest.Op.IMPORT, epoch, "", page);
    assertThat(List.of(add(source, 9), add(target, 9)))
        .as("neither shard serves the slot during the move")
        .containsOnly(ShardReply.ELSEWHERE);
    step(
        target,
        ShardRequest.Op.OWN,
        epoch,
        "",
        step(source, ShardRequest.Op.EXPORT, epoch, KEY, ShardRequest.Page.NONE).page());
    step(source, ShardRequest.Op.DROP, epoch, "", ShardRequest.Page.NONE);
    return page;
  }

  @BeforeEach
  void write() {
    step(from, ShardRequest.Op.OWN, 1, "", ShardRequest.Page.NONE);
    add(from, 1);
  }

  @Test
  void writeRetriedAfterItsHashSlotMovedGetsTheOriginalReply() {
    move(from, to, 2);

    assertThat(List.of(add(to, 1).value(), add(to, 2).value())).containsExactly("5", "10");
  }

  @Test
  void delayedCommandsOfAnEarlierHashSlotMoveAreIgnored() {
    ShardRequest.Page old = move(from, to, 2);
    add(to, 2);
    step(to, ShardRequest.Op.IMPORT, 2, "", old);
    move(to, from, 3);
    for (ShardRequest.Op op :
        List.of(
            ShardRequest.Op.FREEZE,
            ShardRequest.Op.DROP,
            ShardRequest.Op.IMPORT,
            ShardRequest.Op.OWN)) {
      step(from, op, 2, "", old);
      step(to, op, 2, "", old);
    }

    assertThat(List.of(add(from, 3), add(to, 3)))
        .containsExactly(ShardReply.of("15"), ShardReply.ELSEWHERE);
  }

  @Test
  void snapshotPreservesKeysAndCachedReplies() throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    from.snapshot().writeTo(bytes);
    to.restore(new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(List.of(add(to, 1).value(), add(to, 2).value())).containsExactly("5", "10");
  }
}
