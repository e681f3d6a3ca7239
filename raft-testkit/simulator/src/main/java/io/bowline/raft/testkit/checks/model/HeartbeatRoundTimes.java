package io.bowline.raft.testkit.checks.model;

import io.bowline.raft.protocol.Message;
import java.util.HashMap;
import java.util.Map;

/// Records when each heartbeat round was first sent. Term and round number identify a round because
/// a term has only one leader.
public final class HeartbeatRoundTimes {
  /// The send time reported for an unknown round.
  static final long NEVER = Long.MIN_VALUE / 2;

  private final Map<Long, Map<Long, Long>> byTerm = new HashMap<>();

  public void sent(Message.Heartbeat beat, long now) {
    byTerm.computeIfAbsent(beat.term(), _ -> new HashMap<>()).putIfAbsent(beat.round(), now);
  }

  /// Returns the send time of the round that the reply acknowledges.
  public long sentAt(Message.HeartbeatReply reply) {
    return byTerm.getOrDefault(reply.term(), Map.of()).getOrDefault(reply.round(), NEVER);
  }
}
