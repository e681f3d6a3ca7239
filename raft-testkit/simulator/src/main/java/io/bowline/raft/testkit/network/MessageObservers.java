package io.bowline.raft.testkit.network;

import io.bowline.raft.model.GroupId;
import io.bowline.raft.model.Peer;
import io.bowline.raft.model.Refusal;
import io.bowline.raft.protocol.ClientReply;
import io.bowline.raft.protocol.Message;
import io.bowline.raft.testkit.engine.Names;
import io.bowline.raft.testkit.engine.ProcessLifetime;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import org.jspecify.annotations.Nullable;

/// Reports the messages of the Raft group under test to the simulator's observers. Some runs host a
/// second group on the same machines. Its messages are not reported, and only the results of its
/// calls are checked.
public final class MessageObservers {
  private final List<SimulatedNetwork.Observer> all = new ArrayList<>();

  private @Nullable IntFunction<@Nullable Peer> replicas;

  /// Sets the function that returns the replica currently on each machine. It is used to hide from
  /// observers any message for a replica whose data directory has since been replaced.
  public void setReplicaLookup(IntFunction<@Nullable Peer> known) {
    replicas = known;
  }

  /// Returns whether the machine no longer holds this replica. While a member is replaced under the
  /// same node ID, the leader sends to both the old and the new replica.
  boolean isGone(GroupId group, int slot, Peer replica) {
    return replicas != null && group.equals(Names.GROUP) && !replica.equals(replicas.apply(slot));
  }

  void add(SimulatedNetwork.Observer observer) {
    all.add(observer);
  }

  void remove(SimulatedNetwork.Observer observer) {
    all.remove(observer);
  }

  void sent(GroupId group, int from, int to, Message message) {
    if (group.equals(Names.GROUP)) {
      for (SimulatedNetwork.Observer observer : all) {
        observer.sent(from, to, message);
      }
    }
  }

  void refused(GroupId group, int from, int to, Message message) {
    if (group.equals(Names.GROUP)) {
      all.forEach(observer -> observer.refused(from, to, message));
    }
  }

  /// Tells the observers that a message was delivered. They get the message as it was sent, and are
  /// also told if a fault altered it on the way.
  void received(GroupId group, ProcessLifetime sender, int to, Message original, boolean altered) {
    if (!group.equals(Names.GROUP)) {
      return;
    }
    for (SimulatedNetwork.Observer observer : all) {
      observer.received(sender.slot(), to, sender.isDead(), original);
      if (altered) {
        observer.altered(sender.slot(), to);
      }
    }
  }

  void probeAnswered(int from, int to) {
    all.forEach(observer -> observer.probeAnswered(from, to));
  }

  void answered(int client, List<ClientReply> answers) {
    for (ClientReply answer : answers) {
      if (answer instanceof ClientReply.Refused refused
          && refused.refusal() instanceof Refusal.Overloaded over) {
        all.forEach(observer -> observer.overloaded(client, over));
      }
    }
  }
}
