/// Checks Raft's safety properties against what each node has made durable. Start with
/// `ProtocolChecks` for a group and `StorageChecks` for one node.
///
/// Internal to the testkit; may change in any release.
@NullMarked
package io.bowline.raft.testkit.checks.safety;

import org.jspecify.annotations.NullMarked;
