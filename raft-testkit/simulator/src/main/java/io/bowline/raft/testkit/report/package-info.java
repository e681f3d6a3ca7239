/// Formats the parts of a failure report that JUnit tests and jqwik properties share.
@NullMarked
package io.bowline.raft.testkit.report;

import org.jspecify.annotations.NullMarked;
