package io.bowline.raft.grpc;

import io.bowline.raft.model.internal.Problems;

/// Limits on the resources that all clients of a host may use together
/// (docs/operations/security-reference.md). Peers and operators have a separate budget of the same
/// size, which clients cannot consume.
///
/// @param connections maximum open connections, 4 to 1,000,000, capped at a quarter of the
///   process's file descriptor limit. One remote address may use a quarter of them
/// @param streams maximum open streams (each `RaftClient` counts as one), 16 to 10,000,000. One
///   remote address may use three quarters of them
/// @param requests maximum unanswered requests, 16 to 16,777,216, shared evenly among the active
///   streams. Reading pauses on a stream that has reached its share. Keep this below
///   `maxPendingProposals`, because refusing a request costs more than delaying it
/// @param bytes maximum bytes received but not yet delivered to the host, 65 MiB to 1 TiB, so that
///   the largest message fits. Unsent replies are limited to half this amount
public record TransportBudget(int connections, int streams, int requests, long bytes) {
  /// Throws a [io.bowline.raft.model.ConfigException] that lists every value out of range.
  public TransportBudget {
    Problems problems = new Problems("TransportBudget");
    problems.within("connections", connections, 4, 1_000_000);
    problems.within("streams", streams, 16, 10_000_000);
    problems.within("requests", requests, 16, 1 << 24);
    problems.within("bytes", bytes, 65L << 20, 1L << 40);
    problems.throwIfAny();
  }

  /// Returns a budget of 4,096 connections, 16,384 streams, 32,768 requests and 96 MiB.
  public static TransportBudget defaults() {
    return new TransportBudget(4_096, 16_384, 32_768, 96L << 20);
  }
}
