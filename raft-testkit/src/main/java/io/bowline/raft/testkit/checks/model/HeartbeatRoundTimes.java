package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.model.Message;
import java.util.HashMap;
import java.util.Map;

/** When each round of heartbeats was first seen on the wire; a term has one leader. */
public final class HeartbeatRoundTimes {
  /** Of a round that nobody has sent. */
  static final long NEVER = Long.MIN_VALUE / 2;

  private final Map<Long, Map<Long, Long>> byTerm = new HashMap<>();

  public void sent(Message.Heartbeat beat, long now) {
    byTerm.computeIfAbsent(beat.term(), term -> new HashMap<>()).putIfAbsent(beat.round(), now);
  }

  /** Of the round that it answers. */
  public long sentAt(Message.HeartbeatReply reply) {
    return byTerm.getOrDefault(reply.term(), Map.of()).getOrDefault(reply.round(), NEVER);
  }
}
