package io.bowline.raft.benchmarks.peers.adapter;

import java.util.function.BooleanSupplier;

/// A server of a counter that threads in its own process can call.
///
/// @param localClient calls the library's local API. Its writes succeed only while this server
///   leads
/// @param appends stays empty unless the system is Bowline
public record CounterServer(
    BooleanSupplier leads, Client localClient, AppendCounter appends, Runnable stop)
    implements AutoCloseable {
  @Override
  public void close() {
    stop.run();
  }
}
