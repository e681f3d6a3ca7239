/// Test suites for a transport, a storage or a database of your own.
module io.bowline.raft.conformance {
  requires transitive io.bowline.raft;
  requires transitive org.junit.jupiter.api;
  requires io.bowline.raft.testkit;
  requires static transitive org.jspecify;

  exports io.bowline.raft.testkit.junit.conformance;

  opens io.bowline.raft.testkit.junit.conformance; // JUnit calls package-private tests.
}
