/// Simulated machines that run the production node and client code across crashes and restarts,
/// with workloads, operators and checks attached. Start with `Cluster`. All code runs on the
/// simulation thread.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.cluster;

import org.jspecify.annotations.NullMarked;
