package io.bowline.raft.storage;

import java.util.List;

/// The findings of crash recovery, for logs and operators.
///
/// The node only logs the report. Segments and blocks are units of the built-in storage, and a
/// custom storage passes 0 for each number that it does not have.
///
/// @param segments the number of segment files read
/// @param blocks the number of valid blocks
/// @param entries the number of entries in the log
/// @param bytes the number of bytes read
/// @param tornBytes the size of a discarded incomplete write (durability.md rule D-b); 0 if none
/// @param findings a description of each notable event
public record RecoveryReport(
    int segments, long blocks, long entries, long bytes, long tornBytes, List<String> findings) {
  /// The report for a newly created storage, or for one with nothing to report.
  public static final RecoveryReport FRESH = new RecoveryReport(0, 0, 0, 0, 0, List.of());
}
