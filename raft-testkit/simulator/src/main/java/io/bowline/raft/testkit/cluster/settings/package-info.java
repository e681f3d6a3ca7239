/// The configuration of a simulated cluster, usually chosen by the seed. Start with
/// `ClusterSettings`.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.cluster.settings;

import org.jspecify.annotations.NullMarked;
