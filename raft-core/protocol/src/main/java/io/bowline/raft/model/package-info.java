/// The value types of the API. An application starts with these:
///
/// - [io.bowline.raft.model.Outcome] is the result of every write and read.
/// - [io.bowline.raft.model.Codec] converts commands and replies to bytes.
/// - [io.bowline.raft.model.Membership] lists the members of a group.
/// - [io.bowline.raft.model.ReadMode] says how fresh a read must be.
///
/// The types are immutable unless documented otherwise, and depend on no other package.
@NullMarked
package io.bowline.raft.model;

import org.jspecify.annotations.NullMarked;
