/// Provides jqwik arbitraries for faults, fault schedules and command sequences. A failing property
/// shrinks to the fewest and simplest faults that break it (docs/guide/testing.md). Start with
/// `RaftArbitraries`.
///
/// Only this package needs the optional jqwik dependency.
@NullMarked
package io.bowline.raft.testkit.jqwik;

import org.jspecify.annotations.NullMarked;
