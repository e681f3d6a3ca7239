/// Runs production Bowline nodes in a deterministic simulator with fault injection.
@SuppressWarnings("module")
module io.bowline.raft.testkit {
  requires transitive io.bowline.raft;
  requires io.bowline.raft.support;
  requires io.bowline.raft.tools;
  requires java.management;
  requires static transitive org.jspecify;
  requires static net.jqwik.api;
  requires static org.junit.jupiter.api;

  exports io.bowline.raft.testkit;
  exports io.bowline.raft.testkit.service;
  exports io.bowline.raft.testkit.faults;
  exports io.bowline.raft.testkit.simulation;
  exports io.bowline.raft.testkit.linearizability;
  exports io.bowline.raft.testkit.junit;
  exports io.bowline.raft.testkit.jqwik;
  exports io.bowline.raft.testkit.disk to
      io.bowline.raft.conformance;
  exports io.bowline.raft.testkit.engine to
      io.bowline.raft.conformance;

  opens io.bowline.raft.testkit.junit; // JUnit instantiates the package-private extension.
}
