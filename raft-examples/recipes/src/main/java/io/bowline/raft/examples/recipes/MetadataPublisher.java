package io.bowline.raft.examples.recipes;

import io.bowline.raft.LeaderTask;
import io.bowline.raft.Leadership;
import io.bowline.raft.RaftNode;
import io.bowline.raft.examples.recipes.MetadataApi.Changes;
import io.bowline.raft.examples.recipes.MetadataApi.Command;
import io.bowline.raft.examples.recipes.MetadataApi.Published;
import io.bowline.raft.examples.recipes.MetadataApi.Result;
import io.bowline.raft.examples.recipes.MetadataApi.Since;
import io.bowline.raft.examples.recipes.MetadataApi.Version;
import io.bowline.raft.model.ReadMode;
import java.time.Duration;
import java.util.List;

/// Sends every change of a [MetadataService] to another system, from the leader only.
public record MetadataPublisher(Sink sink) implements LeaderTask.Body<Command, Result> {
  /// The other system, such as a message broker.
  public interface Sink {
    /// Stores changes. It must throw if it has seen a higher token. It must also skip the revisions
    /// that it has, because a new leader repeats the changes that its predecessor had not recorded.
    void publish(List<Version> changes, long fencingToken) throws Exception;
  }

  @Override
  public void run(Leadership<Command, Result> lead) throws Exception {
    RaftNode<Command, Result> node = lead.node();
    long revision =
        node.read(MetadataApi.PUBLISHED, "", ReadMode.linearizable()).get().orElseThrow();
    while (lead.isActive()) {
      Since since = new Since("", revision);
      Changes changes =
          node.await(MetadataApi.CHANGES, since, Duration.ofMinutes(1)).get().orElseThrow();
      if (!changes.events().isEmpty()) {
        sink.publish(changes.events(), lead.fencingToken());
        revision = changes.revision();
        lead.propose(new Published(revision)).get().orElseThrow();
      } else if (changes.forgotten()) {
        return; // Only published changes are forgotten, so a later leader has taken over.
      }
    }
  }
}
