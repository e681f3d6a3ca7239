/// Performs outside calls, which a service makes to other systems. Start with `CallDispatcher`.
@NullMarked
package io.bowline.raft.runtime.call;

import org.jspecify.annotations.NullMarked;
