/// Independent models of the expected logs, memberships and sessions, with which the simulator
/// compares the real nodes. This package does not depend on the classes that make those
/// comparisons.
@NullMarked
package io.bowline.raft.testkit.checks.model;

import org.jspecify.annotations.NullMarked;
