/**
 * The machinery below {@code RaftHost} and {@code HostDirectory}: message routing, coalesced
 * heartbeats, draining, and opening, creating and destroying replicas
 * (docs/design/architecture.md). Start with {@code MultiGroupServices}.
 */
@NullMarked
package io.bowline.raft.host;

import org.jspecify.annotations.NullMarked;
