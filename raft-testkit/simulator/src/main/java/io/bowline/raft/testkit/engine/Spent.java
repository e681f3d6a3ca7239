package io.bowline.raft.testkit.engine;

/// One machine's resource usage, measured by the simulator independently of the library's metrics.
///
/// @param turns tasks run by its stages
/// @param wakeUps timers fired
/// @param received messages received from other nodes
/// @param words handshake messages received, plus connection attempts
/// @param asked requests sent
/// @param answered replies sent
/// @param bytes total size of the requests and replies sent
/// @param forces fsyncs of files and directories
/// @param readBacks reads of previously written log entries
public record Spent(
    long turns,
    long wakeUps,
    long received,
    long words,
    long asked,
    long answered,
    long bytes,
    long forces,
    long readBacks) {
  /// Returns the usage since an earlier measurement.
  public Spent since(Spent then) {
    return new Spent(
        turns - then.turns,
        wakeUps - then.wakeUps,
        received - then.received,
        words - then.words,
        asked - then.asked,
        answered - then.answered,
        bytes - then.bytes,
        forces - then.forces,
        readBacks - then.readBacks);
  }
}
