package io.bowline.raft.examples.recipes;

import static io.bowline.raft.examples.recipes.RecipeSimulations.FIRST_SEED;
import static io.bowline.raft.examples.recipes.RecipeSimulations.SEEDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.examples.recipes.MessageQueue.Commit;
import io.bowline.raft.examples.recipes.MessageQueue.Member;
import io.bowline.raft.examples.recipes.MessageQueue.Send;
import io.bowline.raft.model.Command;
import io.bowline.raft.model.Reply;
import io.bowline.raft.rocksdb.RocksView;
import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/// Simulates two consumer groups whose members join, leave and commit offsets, even for partitions
/// they do not own.
@Tag("slow")
class MessageQueueSimTest {
  private static final Member ANN = new Member("billing", "ann");
  private static final Member BOB = new Member("billing", "bob");

  private static Member member(RandomGenerator random) {
    return RecipeSimulations.any(random, ANN, ANN, BOB, new Member("audit", "eve"));
  }

  private static Command command(RandomGenerator random, long serial) {
    Member member = member(random);
    return switch (random.nextInt(12)) {
      case 0, 1 -> MessageQueue.JOIN.command(member);
      case 2 -> MessageQueue.LEAVE.command(BOB);
      case 3, 4 ->
          MessageQueue.SEND.command(
              new Send(RecipeSimulations.any(random, "a", "b"), "m" + serial));
      default ->
          MessageQueue.COMMIT.command(
              new Commit(
                  member.group(),
                  member.consumer(),
                  random.nextInt(1, 3),
                  random.nextLong(1 + serial / 40)));
    };
  }

  private static boolean retainsUncommittedMessages(RocksView view) {
    for (var group : view.scan(MessageQueue.GROUPS).toList()) {
      for (int i = 0; i < MessageQueue.PARTITIONS; i++) {
        long offset = group.getValue().offsets().get(i);
        long retained = view.keys(MessageQueue.MESSAGES.get(i).range().from(offset)).count();
        if (retained != Recipes.current(view, "sent " + i) - offset) {
          return false;
        }
      }
    }
    return true;
  }

  private static ServiceUnderTest<Command, Reply, ?> service(MessageQueue queue) {
    return ServiceUnderTest.of(queue.service())
        .asking(MessageQueueSimTest::command)
        .reading(MessageQueue.POLL, MessageQueueSimTest::member)
        .holding(state ->
            assertThat(state.<Boolean>inspect(MessageQueueSimTest::retainsUncommittedMessages))
                .isTrue())
        .endingWith(end ->
            assertThat(RecipeSimulations.replies(end, MessageQueue.SEND)).doesNotHaveDuplicates());
  }

  @SimTest(seeds = SEEDS, firstSeed = FIRST_SEED, nodes = 3, clients = 2)
  @Tag("long")
  void retainsMessageUntilEveryConsumerGroupHasCommittedItsOffset(SimCluster cluster) {
    cluster.run(service(new MessageQueue()));
  }

  @Test
  void detectsBuggyQueueThatDeletesMessageOnceOneConsumerGroupCommits() {
    class Broken extends MessageQueue {
      @Override
      boolean isCommittedByAllGroups(Commit in, RocksView view) {
        return true;
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(new Broken()))).startsWith("INVARIANT");
  }
}
