/**
 * The main public API. Start with {@code RaftHost}, which represents this process in a cluster and
 * opens a {@code RaftNode} for each group. The application supplies the service to replicate:
 * usually a {@code RocksService}, and otherwise its own {@code StateMachine}.
 *
 * <p>The package-private classes adapt the public types to the internal packages below this one. No
 * other package in this module depends on this one.
 */
@NullMarked
package io.bowline.raft;

import org.jspecify.annotations.NullMarked;
