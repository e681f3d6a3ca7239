package io.bowline.raft.harness.checks;

import static io.bowline.raft.harness.checks.Violations.assertViolation;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftNode;
import io.bowline.raft.testkit.checks.FailureKind;
import io.bowline.raft.testkit.cluster.Cluster;
import io.bowline.raft.testkit.cluster.settings.ClusterSettings;
import io.bowline.raft.testkit.engine.Simulation;
import io.bowline.raft.testkit.workload.Ledger;
import java.lang.reflect.Field;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/// Tests that the leak checks accept a normal idle node and detect planted leaks.
class LeakChecksTest {
  private static final List<Integer> ALL = List.of(0, 1, 2);

  private final Simulation simulation = new Simulation(1);
  private final Cluster cluster =
      new Cluster(simulation, ClusterSettings.faultFree(3, 2), new Ledger());
  private final IdleResourceChecks idleChecks = new IdleResourceChecks(simulation, cluster);

  LeakChecksTest() {
    cluster.start();
    simulation.run(Duration.ofSeconds(10));
    cluster.history().end();
    simulation.run(Duration.ofSeconds(5));
  }

  /// Follows a chain of fields from the first node by reflection.
  private Object readFieldPath(String... fields) throws ReflectiveOperationException {
    Object found = Objects.requireNonNull(cluster.node(0).node());
    for (String name : fields) {
      Class<?> type = found.getClass();
      while (List.of(type.getDeclaredFields()).stream().noneMatch(f -> f.getName().equals(name))) {
        type = type.getSuperclass();
      }
      Field field = type.getDeclaredField(name);
      field.setAccessible(true);
      found = Objects.requireNonNull(field.get(found));
    }
    return found;
  }

  // The element type does not matter, because the node never reads the elements that the test
  // adds.
  @SuppressWarnings("unchecked")
  private Collection<Object> collection(String... fields) throws ReflectiveOperationException {
    return (Collection<Object>) readFieldPath(fields);
  }

  @Test
  void idleGroupPassesResourceChecks() {
    assertThat(cluster.history().successCount()).isGreaterThan(100);

    idleChecks.check(ALL);
  }

  @Test
  void detectsOversizedCollection() throws ReflectiveOperationException {
    Collection<Object> ended = collection("runtime", "parts", "reads", "confirmed");
    IntStream.range(0, 24 + 2 * 8).forEach(_ -> ended.add(List.of()));
    assertThat(leak()).isNull();

    ended.add(List.of());

    assertThat(leak()).contains("ReadTracker.confirmed has 41 elements, above the limit of 40");
    assertViolation(FailureKind.OVERRUN, "LEAK", () -> idleChecks.check(ALL));
  }

  @Test
  void detectsBytesStillReservedOnAnIdleNode() throws ReflectiveOperationException {
    ((AtomicLong) readFieldPath("runtime", "parts", "mailbox", "messageBytes")).addAndGet(1);

    assertThat(leak()).contains("Mailbox.messageBytes has 1 pending items");
  }

  @Test
  void detectsRetainedBuffersThatNoCounterTracks() throws ReflectiveOperationException {
    Collection<Object> anywhere = collection("runtime", "parts", "loop", "early");
    anywhere.add(new byte[64 << 10]);
    assertThat(leak()).isNull();

    anywhere.add(new byte[1]);

    assertThat(leak()).contains("NodeLoop.early has 65537 bytes");
  }

  /// The leak checks find counters by field name, so without this test a renamed field would
  /// silently go unchecked.
  @Test
  void everyCheckedCounterFieldExists() {
    RaftNode<?, ?> leader = Objects.requireNonNull(cluster.node(cluster.leaderSlot()).node());

    assertThat(HeapWalker.of(leader).numbers().keySet()).containsAll(LeakChecks.PENDING_COUNTERS);
  }

  private @Nullable String leak() {
    LeakChecks allowed = new LeakChecks(2, 1, 0, 8, 8, 4 << 20);
    return allowed.findLeak(HeapWalker.of(Objects.requireNonNull(cluster.node(0).node())));
  }
}
