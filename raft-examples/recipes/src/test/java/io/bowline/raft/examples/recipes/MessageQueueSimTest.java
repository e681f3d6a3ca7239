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
  private static String who(RandomGenerator random) {
    return Recipes.any(random, "billing ann", "billing ann", "billing bob", "audit eve");
  }

  private static String command(RandomGenerator random, long serial) {
    return switch (random.nextInt(12)) {
      case 0, 1 -> "join " + who(random);
      case 2 -> "leave billing bob";
      case 3, 4 -> "send " + Recipes.any(random, "a", "b") + " m" + serial;
      default ->
          "commit "
              + who(random)
              + " "
              + random.nextInt(1, 3)
              + " "
              + random.nextLong(1 + serial / 40);
    };
  }

  private static void keepsWhatIsOwed(MessageQueue queue) {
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
    return Recipes.service(queue)
        .asking(MessageQueueSimTest::command)
        .querying(random -> "poll " + who(random))
        .holding(MessageQueueSimTest::keepsWhatIsOwed)
        .endingWith(end -> assertThat(Recipes.replies(end, "sent")).doesNotHaveDuplicates());
  }

  @SimTest(seeds = Recipes.SEEDS, seconds = Recipes.SECONDS)
  void noMessageGoesBeforeEachGroupHasCommittedIt(SimCluster cluster) {
    cluster.run(service(MessageQueue::new));
  }

  @Test
  void aMessageThatGoesWithTheFirstCommitIsFound() {
    class Broken extends MessageQueue {
      @Override
      boolean isDoneByAll(int partition, long offset) {
        return true;
      }
    }

    assertThat(Recipes.finding(service(Broken::new))).startsWith("INVARIANT");
  }
}
