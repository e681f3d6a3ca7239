/// Logging through slf4j, with node context, escaping, throttling and isolation from backend
/// failures.
@NullMarked
package io.bowline.raft.logging;

import org.jspecify.annotations.NullMarked;
