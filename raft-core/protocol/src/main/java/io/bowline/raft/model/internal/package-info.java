/// Checks and parses settings, and names limits.
@NullMarked
package io.bowline.raft.model.internal;

import org.jspecify.annotations.NullMarked;
