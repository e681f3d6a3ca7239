package io.bowline.raft.fuzz;

import java.io.IOException;
import java.util.List;

/// Feeds arbitrary bytes to one family of parsers.
public interface FuzzTarget {
  /// Returns valid inputs for the fuzzer to start from.
  List<byte[]> seeds() throws Exception;

  /// Parses one input. Catches the documented errors, so anything that it throws is a finding.
  void run(byte[] input) throws Exception;

  /// A call to a parser.
  interface Parse {
    void run() throws Exception;
  }

  /// Calls a parser whose documented error is an [IOException].
  static void allowIoException(Parse parse) throws Exception {
    try {
      parse.run();
    } catch (IOException _) {
      // The parser has refused the input.
    }
  }
}
