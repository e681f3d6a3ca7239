/// The main public API. Start with `RaftHost`, which represents this process in a cluster and opens
/// a `RaftNode` for each group. The application supplies the code to replicate: its own
/// `StateMachine`, or a `RocksService`.
///
/// Plain Raft needs these types, and a transport such as `GrpcTransport` and `GrpcClientTransport`
/// from `raft-grpc-transport`:
///
/// - [io.bowline.raft.StateMachine] applies commands and answers queries.
/// - [io.bowline.raft.CommittedBatch] holds the commands to apply, and takes their replies.
/// - [io.bowline.raft.Snapshottable] captures and restores the state, so that the log can be
///   compacted.
/// - [io.bowline.raft.StateSnapshot] writes a captured state.
/// - [io.bowline.raft.model.Codec] converts commands and replies to bytes and back.
/// - [io.bowline.raft.RaftHost] owns the transport and the threads.
/// - [io.bowline.raft.GroupBuilder] bootstraps, joins or resumes a group.
/// - [io.bowline.raft.model.Membership] lists the members and their addresses.
/// - [io.bowline.raft.RaftNode] is the running replica.
/// - [io.bowline.raft.RaftAdmin] changes the members and transfers leadership.
/// - [io.bowline.raft.client.RaftClient] finds the leader, and retries without applying a command
///   twice.
/// - [io.bowline.raft.model.Outcome] is the result of a call: committed, not committed or unknown.
///
/// For a complete program, see docs/guide/plain-raft.md.
///
/// The package-private classes adapt the public types to the internal packages below this one. No
/// other package in this module depends on this one.
@NullMarked
package io.bowline.raft;

import org.jspecify.annotations.NullMarked;
