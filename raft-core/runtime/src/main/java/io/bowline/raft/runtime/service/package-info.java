/// What the runtime exchanges with a typed service and with the components that act for it on the
/// leader: built-in commands, notifications of leadership, and the failures of handlers.
@NullMarked
package io.bowline.raft.runtime.service;

import org.jspecify.annotations.NullMarked;
