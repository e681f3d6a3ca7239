/// Repeats, shrinks and draws a failed run. Start with `Shrinker`.
@NullMarked
package io.bowline.raft.testkit.shrink;

import org.jspecify.annotations.NullMarked;
