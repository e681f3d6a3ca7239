package io.bowline.raft.runtime.observe;

import io.bowline.raft.model.RaftEvent;
import io.bowline.raft.runtime.exec.GuardedEnvironment;
import java.util.List;

/// Creates event feeds for the tests of other packages.
public final class EventFeeds {
  private EventFeeds() {}

  /// Returns a feed that adds its events to the list.
  public static EventFeed recordingTo(List<RaftEvent> events, GuardedEnvironment environment) {
    EventFeed feed = new EventFeed(environment);
    Runnable _ = feed.subscribe(events::add);
    return feed;
  }
}
