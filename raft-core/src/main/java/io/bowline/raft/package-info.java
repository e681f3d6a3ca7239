/**
 * The main public API. Start with {@code RaftHost}, which represents this process in a cluster and
 * opens a {@code RaftNode} for each group. The application supplies the code to replicate: its own
 * {@code StateMachine}, or a {@code RocksService}.
 *
 * <p>Plain Raft needs these types, and a transport such as {@code GrpcTransport} and {@code
 * GrpcClientTransport} from {@code raft-grpc-transport}:
 *
 * <ul>
 *   <li>{@link io.bowline.raft.StateMachine} applies commands and answers queries.
 *   <li>{@link io.bowline.raft.CommittedBatch} holds the commands to apply, and takes their
 *       replies.
 *   <li>{@link io.bowline.raft.Snapshottable} captures and restores the state, so that the log can
 *       be compacted.
 *   <li>{@link io.bowline.raft.StateSnapshot} writes a captured state.
 *   <li>{@link io.bowline.raft.model.Codec} converts commands and replies to bytes and back.
 *   <li>{@link io.bowline.raft.RaftHost} owns the transport and the threads.
 *   <li>{@link io.bowline.raft.GroupBuilder} bootstraps, joins or resumes a group.
 *   <li>{@link io.bowline.raft.model.Membership} lists the members and their addresses.
 *   <li>{@link io.bowline.raft.RaftNode} is the running replica.
 *   <li>{@link io.bowline.raft.RaftAdmin} changes the members and transfers leadership.
 *   <li>{@link io.bowline.raft.client.RaftClient} finds the leader, and retries without applying a
 *       command twice.
 *   <li>{@link io.bowline.raft.model.Outcome} is the result of a call: committed, not committed or
 *       unknown.
 * </ul>
 *
 * <p>For a complete program, see docs/guide/plain-raft.md.
 *
 * <p>The package-private classes adapt the public types to the internal packages below this one. No
 * other package in this module depends on this one.
 */
@NullMarked
package io.bowline.raft;

import org.jspecify.annotations.NullMarked;
