package io.bowline.raft.benchmarks.peers;

import io.bowline.raft.benchmarks.peers.adapter.KeySpace;

/// The load during a window. A paced workload sends at a fixed rate, without waiting for replies.
enum Workload {
  SMALL_1("32 B x 1", 32, 1),
  /// As many outstanding writes as each of 64 groups has in [#SMALL_1024].
  SMALL_16("32 B x 16", 32, 16),
  SMALL_64("32 B x 64", 32, 64),
  SMALL_1024("32 B x 1,024", 32, 1_024),
  LARGE_1024("1 KiB x 1,024", 1_024, 1_024),
  CONNECTIONS_WRITE("writes, 64 connections", 32, 64, Shape.CONNECTIONS),
  MANY_CONNECTIONS_WRITE("writes, 256 connections", 32, 256, Shape.CONNECTIONS),
  CONNECTIONS_READ("reads, 64 connections", 0, 64, Shape.CONNECTIONS),
  VIRTUAL_WRITE("writes, 200 virtual threads on the leader", 32, 200, Shape.VIRTUAL_THREADS),
  FOLLOWER_WRITE("writes, 200 virtual threads on a follower", 32, 200, Shape.FOLLOWER_THREADS),
  VIRTUAL_MIXED(
      "nine reads to each write, 200 virtual threads on the leader",
      32,
      200,
      Shape.VIRTUAL_THREADS),
  THREADS_WRITE("writes, 200 threads on the leader", 32, 200, Shape.THREADS),
  THREADS_MIXED("nine reads to each write, 64 threads on the leader", 32, 64, Shape.THREADS),
  THREADS_READ("reads, 64 threads on the leader", 0, 64, Shape.THREADS),
  STALLED_WRITE("500 writes/s, while each disk stalls in turn", 32, 0),
  PUT("writes x 64", KeySpace.VALUE_BYTES, 64),
  GET("reads x 64", 0, 64),
  WATCHED_PUT("writes x 64, 1,000 watchers", KeySpace.VALUE_BYTES, 64),
  PACED_PUT("paced writes", KeySpace.VALUE_BYTES, 0),
  PACED_GET("paced reads", 0, 0),
  DEPOSIT_1("deposits x 1", Long.BYTES, 1),
  DEPOSIT_64("deposits x 64", Long.BYTES, 64),
  DEPOSIT_1024("deposits x 1,024", Long.BYTES, 1_024),
  DEPOSIT_CONNECTIONS("deposits, 64 connections", Long.BYTES, 64, Shape.CONNECTIONS);

  /// The source of the outstanding calls.
  enum Shape {
    /// One client sends all calls, so it can put many into one message.
    ONE_CLIENT,
    /// Each outstanding call has a client with its own connection.
    CONNECTIONS,
    /// Each outstanding call blocks a platform thread in the leader's process.
    THREADS,
    /// Each outstanding call blocks a virtual thread in the leader's process.
    VIRTUAL_THREADS,
    /// Each outstanding call blocks a virtual thread in a follower's process, on one client.
    FOLLOWER_THREADS
  }

  final String title;

  /// The size of a write, or 0 if the workload only reads.
  final int bytes;

  /// The calls in flight, or 0 if the workload is paced.
  final int outstanding;

  final Shape shape;

  Workload(String title, int bytes, int outstanding) {
    this(title, bytes, outstanding, Shape.ONE_CLIENT);
  }

  Workload(String title, int bytes, int outstanding, Shape shape) {
    this.title = title;
    this.bytes = bytes;
    this.outstanding = outstanding;
    this.shape = shape;
  }

  boolean readsCounter() {
    return switch (this) {
      case CONNECTIONS_READ, VIRTUAL_MIXED, THREADS_MIXED, THREADS_READ -> true;
      default -> false;
    };
  }

  boolean isPaced() {
    return outstanding == 0;
  }
}
