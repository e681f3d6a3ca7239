package io.bowline.raft.testkit.service;

/// A client request: a replicated command or a read-only query.
///
/// @param value the command or query
/// @param query whether it is a query
/// @param <C> the command and query type
public record Request<C>(C value, boolean query) {
  @Override
  public String toString() {
    return (query ? "query " : "command ") + value;
  }
}
