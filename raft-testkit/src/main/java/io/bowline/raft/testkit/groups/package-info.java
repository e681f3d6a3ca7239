/**
 * A world of many groups in host directories, which rest and are balanced (docs/development.md).
 */
@NullMarked
package io.bowline.raft.testkit.groups;

import org.jspecify.annotations.NullMarked;
