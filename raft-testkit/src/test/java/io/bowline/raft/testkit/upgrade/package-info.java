/**
 * Two builds of the library in one simulation. Begin with {@code RollingUpgrade}, the story; {@code
 * LevelTwo} makes the newer build.
 */
@NullMarked
package io.bowline.raft.testkit.upgrade;

import org.jspecify.annotations.NullMarked;
