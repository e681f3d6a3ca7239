package io.bowline.raft.runtime.observe;

import static io.bowline.raft.runtime.exec.ManualEnvironment.SECOND;
import static io.bowline.raft.storage.directory.StorageFixture.GROUP;
import static io.bowline.raft.storage.directory.StorageFixture.NODE;
import static org.assertj.core.api.Assertions.assertThat;

import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import io.bowline.raft.runtime.exec.ManualEnvironment;
import io.bowline.raft.runtime.exec.NodeEnvironment;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class EventFeedTest {
  private final ManualEnvironment environment = new ManualEnvironment();
  private final EventFeed feed = new EventFeed(new GuardedEnvironment(environment, GROUP, NODE));
  private final List<String> texts = new ArrayList<>();

  @Test
  void slowSubscriberLosesTheOldestEventsAndIsToldHowMany() {
    Runnable _ = feed.subscribe(event -> texts.add(event.text()));
    for (int i = 0; i < 1_026; i++) {
      feed.publish(RaftEvent.Kind.DISK, "event " + i);
    }
    assertThat(environment.queuedTasks(NodeEnvironment.Stage.CALLBACK)).hasSize(1);
    environment.run();

    assertThat(texts).hasSize(1_025).startsWith("2 events", "event 2");
  }

  @Test
  void subscriberThatThrowsGetsLaterEventsUntilItUnsubscribes() {
    Runnable cancel =
        feed.subscribe(event -> {
          texts.add(event.text());
          throw new IllegalStateException("broken");
        });
    for (String text : List.of("a", "b")) {
      feed.publish(RaftEvent.Kind.DISK, text);
      environment.run();
    }
    cancel.run();
    feed.publish(RaftEvent.Kind.DISK, "c");
    environment.run();

    assertThat(texts).containsExactly("a", "b");
    assertThat(feed.hasSubscribers()).isFalse();
  }

  @Test
  void everyRefusalIsCountedButEachKindIsPublishedOnceASecond() {
    RecordedMetrics recorded = new RecordedMetrics();
    NodeMetrics metrics = RecordedMetrics.reportingTo(recorded);
    RefusalCounters counters = new RefusalCounters(feed, environment::nanoTime);
    Runnable refuse =
        () -> {
          counters.count(new Refusal.NotLeader());
          counters.publishMetrics(metrics);
        };
    refuse.run();
    Runnable _ = feed.subscribe(event -> texts.add(event.text()));
    refuse.run();
    refuse.run();
    environment.advance(SECOND);
    refuse.run();
    environment.run();

    assertThat(texts)
        .containsExactly("NotLeader, 2 since the start", "NotLeader, 4 since the start");
    assertThat(recorded.values).isEqualTo(Map.of("bowline.refusals.total", 4L));
    assertThat(counters.totals())
        .containsExactly(new RefusalCounters.Total("not_leader", 4, new Refusal.NotLeader()));
  }
}
