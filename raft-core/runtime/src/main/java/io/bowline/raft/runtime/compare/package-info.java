/// Detects diverged replicas by comparing hashes of their replies and states.
@NullMarked
package io.bowline.raft.runtime.compare;

import org.jspecify.annotations.NullMarked;
