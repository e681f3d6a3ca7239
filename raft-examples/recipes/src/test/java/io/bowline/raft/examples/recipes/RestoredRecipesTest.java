package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.StateMachine;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Put;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Status;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksStateMachine;
import org.junit.jupiter.api.Test;

/// Applies commands to the recipes in the terms before and after a restore.
class RestoredRecipesTest {
  private static final long RESTORED_TERM = 1_000_003;

  /// More than the lost writes can have counted.
  private static final long LOST = 1_000_000_000;

  private long term = 2;
  private long index;
  private int level = Recipes.SKIP_LEVEL;

  @Test
  void lockTokensSkipTheLostOnesOnce() throws Exception {
    try (var locks = new Locks().service().inMemory()) {
      assertThat(acquire(locks, "a")).isEqualTo(1);
      term = RESTORED_TERM;
      long first = acquire(locks, "b");
      term++;

      assertThat(first).isGreaterThan(LOST);
      assertThat(acquire(locks, "c")).isEqualTo(first + 1);
    }
  }

  @Test
  void earlierApplicationLevelCountsAsBefore() throws Exception {
    level = Recipes.SKIP_LEVEL - 1;
    term = RESTORED_TERM;
    try (var locks = new Locks().service().inMemory();
        var queue = new MessageQueue().service().inMemory()) {
      assertThat(acquire(locks, "a")).isEqualTo(1);
      assertThat(send(queue)).isEqualTo("sent 1 0");
    }
  }

  @Test
  void jobIdsAndAttemptsSkipTheLostOnes() throws Exception {
    try (var jobs = new Scheduler().service().inMemory()) {
      var submit = Scheduler.SUBMIT.command(new Scheduler.Submit("resize", 0));
      apply(jobs, submit);
      term = RESTORED_TERM;

      var take = Scheduler.TAKE.command(new Scheduler.Take("ann", 60_000, 0));
      assertThat(apply(jobs, take).value(Scheduler.TAKE).attempt()).isGreaterThan(LOST);
      assertThat(apply(jobs, submit).value(Scheduler.SUBMIT)).isGreaterThan(LOST);
    }
  }

  @Test
  void watcherOfALostRevisionMustListAgain() throws Exception {
    try (var store = RocksStateMachine.inMemory(new MetadataService(5))) {
      apply(store, new Put("a", "kept"));
      term = RESTORED_TERM;
      long revision = apply(store, new Put("a", "new")).revision();

      assertThat(revision).isGreaterThan(LOST);
      var kept = store.inspect(view -> MetadataService.changes(view, new Since("", 1)));
      assertThat(kept.events()).extracting("value").containsExactly("new");
      var lost = store.inspect(view -> MetadataService.changes(view, new Since("", 2)));
      assertThat(lost.forgotten()).isTrue();
      apply(store, new Published(revision));
      assertThat(apply(store, new Put("a", "next")).status()).isEqualTo(Status.OK);
    }
  }

  @Test
  void queueSkipsTheLostOffsetsAndDeliversAcrossTheGap() throws Exception {
    try (var queue = new MessageQueue().service().inMemory()) {
      var ann = new MessageQueue.Member("billing", "ann");
      apply(queue, MessageQueue.JOIN.command(ann));
      assertThat(send(queue)).isEqualTo("sent 1 0");
      term = RESTORED_TERM;

      long offset = Long.parseLong(send(queue).substring("sent 1 ".length()));

      assertThat(offset).isGreaterThan(LOST);
      assertThat(commit(queue, offset)).isEqualTo("not next");
      assertThat(commit(queue, 0)).isEqualTo("committed");
      assertThat(queue.call(MessageQueue.POLL, ann)).isEqualTo("[1 " + offset + " text]");
      var eve = new MessageQueue.Member("audit", "eve");
      apply(queue, MessageQueue.JOIN.command(eve));
      assertThat(queue.call(MessageQueue.POLL, eve)).isEqualTo("[1 " + offset + " text]");
      apply(queue, MessageQueue.COMMIT.command(new MessageQueue.Commit("audit", "eve", 1, offset)));
      assertThat(commit(queue, offset)).isEqualTo("committed");
      for (int i = 1; i <= MessageQueue.MAX_MESSAGES; i++) {
        assertThat(send(queue)).isEqualTo("sent 1 " + (offset + i));
      }
      assertThat(send(queue)).isEqualTo("full");
    }
  }

  private String send(StateMachine<Command, Reply> queue) throws Exception {
    var send = MessageQueue.SEND.command(new MessageQueue.Send("a", "text"));
    return apply(queue, send).value(MessageQueue.SEND);
  }

  private String commit(StateMachine<Command, Reply> queue, long offset) throws Exception {
    var commit = MessageQueue.COMMIT.command(new MessageQueue.Commit("billing", "ann", 1, offset));
    return apply(queue, commit).value(MessageQueue.COMMIT);
  }

  private long acquire(StateMachine<Command, Reply> locks, String lock) throws Exception {
    var acquire = Locks.ACQUIRE.command(new Locks.Acquire(lock, "ann", 60_000, 0));
    return apply(locks, acquire).value(Locks.ACQUIRE).token();
  }

  private <C, R> R apply(StateMachine<C, R> state, C command) throws Exception {
    return new OneCommand<C, R>(++index, term, level, command).applyTo(state);
  }
}
