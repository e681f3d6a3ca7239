package io.bowline.raft.examples.recipes;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.testkit.ServiceUnderTest;
import io.bowline.raft.testkit.junit.SimCluster;
import io.bowline.raft.testkit.junit.SimTest;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.junit.jupiter.api.Test;

/**
 * Simulates two consumer groups whose members join, leave and commit offsets, even for partitions
 * they do not own.
 */
class MessageQueueSimTest {
  private static String randomConsumer(RandomGenerator random) {
    return RecipeSimulations.any(random, "billing ann", "billing ann", "billing bob", "audit eve");
  }

  private static String command(RandomGenerator random, long serial) {
    return switch (random.nextInt(12)) {
      case 0, 1 -> "join " + randomConsumer(random);
      case 2 -> "leave billing bob";
      case 3, 4 -> "send " + RecipeSimulations.any(random, "a", "b") + " m" + serial;
      default ->
          "commit "
              + randomConsumer(random)
              + " "
              + random.nextInt(1, 3)
              + " "
              + random.nextLong(1 + serial / 40);
    };
  }

  private static void assertUncommittedMessagesRetained(MessageQueue queue) {
    for (MessageQueue.Group group : queue.state.groups.values()) {
      for (int i = 0; i < MessageQueue.PARTITIONS; i++) {
        MessageQueue.Partition partition = queue.state.partitions.get(i);
        assertThat((long) partition.messages.tailMap(group.offsets[i]).size())
            .as("messages that a group has not committed")
            .isEqualTo(partition.end - group.offsets[i]);
      }
    }
  }

  private static ServiceUnderTest<String, String, MessageQueue> service(
      Supplier<MessageQueue> queue) {
    return RecipeSimulations.service(queue)
        .asking(MessageQueueSimTest::command)
        .querying(random -> "poll " + randomConsumer(random))
        .holding(MessageQueueSimTest::assertUncommittedMessagesRetained)
        .endingWith(
            end -> assertThat(RecipeSimulations.replies(end, "sent")).doesNotHaveDuplicates());
  }

  @SimTest(seeds = RecipeSimulations.SEEDS, seconds = RecipeSimulations.SECONDS)
  void retainsMessageUntilEveryConsumerGroupHasCommittedItsOffset(SimCluster cluster) {
    cluster.run(service(MessageQueue::new));
  }

  @Test
  void detectsBuggyQueueThatDeletesMessageOnceOneConsumerGroupCommits() {
    class Broken extends MessageQueue {
      @Override
      boolean isCommittedByAllGroups(int partition, long offset) {
        return true;
      }
    }

    assertThat(RecipeSimulations.firstFailure(service(Broken::new))).startsWith("INVARIANT");
  }
}
