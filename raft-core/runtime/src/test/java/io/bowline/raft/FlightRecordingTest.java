package io.bowline.raft;

import static io.bowline.raft.Polling.await;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.ClusterId;
import io.bowline.raft.model.Codec;
import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Member;
import io.bowline.raft.model.Membership;
import io.bowline.raft.model.NodeId;
import io.bowline.raft.model.SnapshotOutcome;
import java.nio.file.Path;
import java.util.List;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/// Tests the JDK Flight Recorder events that a node emits.
class FlightRecordingTest {
  @TempDir Path directory;

  @Test
  void recordsElectionFsyncApplyAndSnapshotEvents() throws Exception {
    Path file = directory.resolve("node.jfr");
    try (Recording recording = new Recording()) {
      for (String name : List.of("Election", "Fsync", "Apply", "Snapshot")) {
        recording.enable("bowline." + name).withoutThreshold();
      }
      recording.start();
      runNode();
      recording.dump(file);
    }

    List<RecordedEvent> events =
        RecordingFile.readAllEvents(file).stream()
            .filter(event -> event.hasField("group") && event.getString("group").equals("recorded"))
            .toList();
    assertThat(events).allMatch(event -> event.getString("node").equals("n1"));
    assertThat(eventsNamed(events, "Election"))
        .singleElement()
        .matches(event -> event.getBoolean("won") && event.getLong("term") == 1);
    assertThat(eventsNamed(events, "Fsync"))
        .anyMatch(event -> event.getLong("index") == 2 && event.getLong("bytes") > 0);
    assertThat(eventsNamed(events, "Apply"))
        .anyMatch(event -> event.getLong("index") == 2 && event.getLong("entries") >= 1);
    assertThat(eventsNamed(events, "Snapshot"))
        .singleElement()
        .matches(event -> event.getLong("index") == 2 && event.getLong("bytes") > 0);
  }

  private static List<RecordedEvent> eventsNamed(List<RecordedEvent> events, String name) {
    return events.stream()
        .filter(event -> event.getEventType().getName().equals("bowline." + name))
        .toList();
  }

  private void runNode() throws RaftException {
    NodeId self = NodeId.of("n1");
    try (LoopbackNetwork network = new LoopbackNetwork();
        RaftHost host =
            RaftHost.builder()
                .cluster(ClusterId.of("test"))
                .node(self)
                .transport(network.transport("local:1"))
                .open()) {
      RaftNode<String, Long> node =
          host.group(GroupId.of("recorded"), new InMemoryChecksumStateMachine())
              .commands(Codec.utf8())
              .replies(Codec.int64())
              .config(OneNodeGroups.CONFIG)
              .directory(directory.resolve("n1"))
              .bootstrap(Membership.of(Member.voter(self, "local:1")));
      await().until(node::isLeader);
      SingleNodeFixture.committed(node.propose("one"));
      assertThat(node.snapshot().join()).isInstanceOf(SnapshotOutcome.Taken.class);
    }
  }
}
