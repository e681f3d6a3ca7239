package io.bowline.raft.grpc;

import io.bowline.raft.model.Problems;

/**
 * The most that all clients of a host may hold together (docs/operations/security.md). Peers and
 * operators have as much again, which no client can take.
 *
 * @param connections 4 to 1,000,000; never more than a quarter of the descriptors that this process
 *     may have; one address has a quarter of them
 * @param streams one for each {@code RaftClient}, 16 to 10,000,000; one address has three quarters
 *     of them
 * @param requests not answered, shared evenly among the streams that have some; a stream that has
 *     its share is not read. Keep it below {@code maxPendingProposals}, for to refuse costs more
 *     than to wait
 * @param bytes received and not handed on, 65 MiB to 1 TiB: the largest message must fit. Answers
 *     that are not sent may take half as much
 */
public record TransportBudget(int connections, int streams, int requests, long bytes) {
  /** Throws a {@link io.bowline.raft.model.ConfigException} that names every problem at once. */
  public TransportBudget {
    Problems problems = new Problems("TransportBudget");
    problems.within("connections", connections, 4, 1_000_000);
    problems.within("streams", streams, 16, 10_000_000);
    problems.within("requests", requests, 16, 1 << 24);
    problems.within("bytes", bytes, 65L << 20, 1L << 40);
    problems.throwIfAny();
  }

  /** 4,096 connections, 16,384 streams, 32,768 requests, 96 MiB. */
  public static TransportBudget defaults() {
    return new TransportBudget(4_096, 16_384, 32_768, 96L << 20);
  }
}
