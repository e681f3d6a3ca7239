package io.bowline.raft.micrometer;

import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.RaftMetrics;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.NodeId;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class MicrometerMetricsTest {
  private final SimpleMeterRegistry registry = new SimpleMeterRegistry();
  private final RaftMetrics metrics = new MicrometerMetrics(registry);
  private final RaftMetrics.Sink sink = open();

  private RaftMetrics.Sink open() {
    return metrics.node(GroupId.of("main"), NodeId.of("n1"));
  }

  @Test
  void gaugeReportsLastValueWithGroupAndNodeTags() {
    sink.set("bowline.commit.index", 5);
    sink.set("bowline.commit.index", 7);

    assertThat(registry.get("bowline.commit.index").tag("group", "main").tag("node", "n1").gauge())
        .returns(7.0, gauge -> gauge.value());
  }

  @Test
  void peerGaugeHasPeerTag() {
    sink.set("bowline.peer.lag.entries", NodeId.of("n2"), 3);
    sink.set("bowline.peer.lag.entries", NodeId.of("n3"), 4);

    assertThat(registry.get("bowline.peer.lag.entries").tag("peer", "n2").gauge().value())
        .isEqualTo(3);
    assertThat(registry.get("bowline.peer.lag.entries").tag("peer", "n3").gauge().value())
        .isEqualTo(4);
  }

  @Test
  void removesOnlyTheGaugesOfAFormerPeerAndRegistersThemAgainIfItReturns() {
    sink.set("bowline.peer.state", NodeId.of("n2"), 1);
    sink.set("bowline.peer.state", NodeId.of("n3"), 1);

    sink.remove(NodeId.of("n2"));
    assertThat(registry.getMeters())
        .extracting(m -> m.getId().getTag("peer"))
        .containsExactly("n3");

    sink.set("bowline.peer.state", NodeId.of("n2"), 2);
    assertThat(registry.get("bowline.peer.state").tag("peer", "n2").gauge().value()).isEqualTo(2);
  }

  @Test
  void lateCloseOfAReplacedNodeKeepsTheNewNodesMeters() {
    sink.set("bowline.peer.state", NodeId.of("n2"), 1);
    open().set("bowline.peer.state", NodeId.of("n2"), 2);

    sink.remove(NodeId.of("n2"));
    sink.close();

    assertThat(registry.get("bowline.peer.state").gauge().value()).isEqualTo(2);
  }

  @Test
  void counterAccumulates() {
    sink.add("bowline.proposals.appended.total", 64);
    sink.add("bowline.proposals.appended.total", 1);

    assertThat(registry.get("bowline.proposals.appended.total").counter().count()).isEqualTo(65);
  }

  @Test
  void timerRecordsNanoseconds() {
    sink.time("bowline.log.fsync.seconds", 90_000);

    assertThat(registry.get("bowline.log.fsync.seconds").timer())
        .returns(1L, timer -> timer.count())
        .returns(90.0, timer -> timer.totalTime(TimeUnit.MICROSECONDS));
  }

  @Test
  void unitNeutralNamesLeaveTheTimeUnitToTheRegistry() {
    RaftMetrics.Sink neutral = openUnitNeutral();
    neutral.time("bowline.log.fsync.seconds", 5_000_000);
    neutral.add("bowline.elections.total", 1);
    neutral.set("bowline.log.bytes", 4096);
    sink.set("bowline.waiting.bytes", 1);

    assertThat(registry.get("bowline.log.fsync").timer().totalTime(TimeUnit.MILLISECONDS))
        .isEqualTo(5);
    assertThat(registry.get("bowline.elections").counter().count()).isEqualTo(1);
    assertThat(registry.get("bowline.log.bytes").gauge().getId().getBaseUnit()).isEqualTo("bytes");
    assertThat(registry.get("bowline.waiting.bytes").gauge().getId().getBaseUnit()).isNull();
  }

  @Test
  void unitNeutralNamesAreDistinct() {
    RaftMetrics.Sink neutral = openUnitNeutral();
    MetricDescriptions.BY_NAME.keySet().forEach(name -> neutral.add(name, 1));

    assertThat(registry.getMeters()).hasSize(MetricDescriptions.BY_NAME.size());
  }

  private RaftMetrics.Sink openUnitNeutral() {
    return MicrometerMetrics.withUnitNeutralNames(registry)
        .node(GroupId.of("main"), NodeId.of("n2"));
  }

  @Test
  void reopenedGroupGetsFreshMeters() {
    sink.set("bowline.commit.index", 5);
    sink.set("bowline.peer.lag.entries", NodeId.of("n2"), 3);

    RaftMetrics.Sink again = open();
    again.set("bowline.commit.index", 9);
    again.set("bowline.peer.lag.entries", NodeId.of("n2"), 4);
    // Update a metric through the node's previous sink, which must no longer have any effect.
    sink.set("bowline.commit.index", 6);

    assertThat(registry.get("bowline.commit.index").gauge().value()).isEqualTo(9);
    assertThat(registry.get("bowline.peer.lag.entries").gauge().value()).isEqualTo(4);
  }

  @Test
  void closingGroupRemovesItsMeters() {
    sink.set("bowline.commit.index", 5);
    sink.set("bowline.peer.lag.entries", NodeId.of("n2"), 3);
    sink.add("bowline.proposals.appended.total", 1);
    sink.time("bowline.log.fsync.seconds", 90_000);
    RaftMetrics.Sink other = metrics.node(GroupId.of("other"), NodeId.of("n1"));
    other.set("bowline.commit.index", 1);

    sink.close();
    sink.set("bowline.commit.index", 6);

    assertThat(registry.getMeters()).hasSize(1);
    assertThat(registry.get("bowline.commit.index").tag("group", "other").gauge().value())
        .isEqualTo(1);
  }
}
