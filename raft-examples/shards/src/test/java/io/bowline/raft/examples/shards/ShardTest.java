package io.bowline.raft.examples.shards;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests slot moves, including duplicate and late steps. */
class ShardTest {
  private static final String KEY = "k";
  private static final int SLOT = Request.slotOf(KEY);

  private final Shard from = new Shard();
  private final Shard to = new Shard();

  private static Reply step(
      Shard shard, Request.Op op, long epoch, String after, Request.Page page) {
    return shard.apply(Request.step(op, SLOT, epoch, after, page));
  }

  private static Reply add(Shard shard, long number) {
    return shard.apply(Request.on(KEY, Request.Op.ADD, "5", "caller", number));
  }

  /** Moves the slot and returns the exported page of entries. */
  private static Request.Page move(Shard source, Shard target, long epoch) {
    step(source, Request.Op.FREEZE, epoch, "", Request.Page.NONE);
    Request.Page page = step(source, Request.Op.EXPORT, epoch, "", Request.Page.NONE).page();
    step(target, Request.Op.IMPORT, epoch, "", page);
    assertThat(List.of(add(source, 9), add(target, 9)))
        .as("neither shard serves the slot during the move")
        .containsOnly(Reply.ELSEWHERE);
    step(
        target,
        Request.Op.OWN,
        epoch,
        "",
        step(source, Request.Op.EXPORT, epoch, KEY, Request.Page.NONE).page());
    step(source, Request.Op.DROP, epoch, "", Request.Page.NONE);
    return page;
  }

  @BeforeEach
  void write() {
    step(from, Request.Op.OWN, 1, "", Request.Page.NONE);
    add(from, 1);
  }

  @Test
  void retryAfterMoveGetsCachedReply() {
    move(from, to, 2);

    assertThat(List.of(add(to, 1).value(), add(to, 2).value())).containsExactly("5", "10");
  }

  @Test
  void lateMoveStepsAreIgnored() {
    Request.Page old = move(from, to, 2);
    add(to, 2);
    step(to, Request.Op.IMPORT, 2, "", old);
    move(to, from, 3);
    for (Request.Op op :
        List.of(Request.Op.FREEZE, Request.Op.DROP, Request.Op.IMPORT, Request.Op.OWN)) {
      step(from, op, 2, "", old);
      step(to, op, 2, "", old);
    }

    assertThat(List.of(add(from, 3), add(to, 3))).containsExactly(Reply.of("15"), Reply.ELSEWHERE);
  }

  @Test
  void aSnapshotHoldsKeysAndReplies() throws Exception {
    ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    from.snapshot().writeTo(bytes);
    to.restore(new ByteArrayInputStream(bytes.toByteArray()));

    assertThat(List.of(add(to, 1).value(), add(to, 2).value())).containsExactly("5", "10");
  }
}
