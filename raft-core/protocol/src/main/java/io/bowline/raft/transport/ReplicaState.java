package io.bowline.raft.transport;

import io.bowline.raft.model.Founding;
import io.bowline.raft.model.Incarnation;
import io.bowline.raft.protocol.BootId;

/// The identity and state that a replica announces to a peer in a group handshake (identity.md
/// rules 1, 11).
///
/// @param start its current boot ID
/// @param listHash the `Membership.listHash()` of its initial member list
/// @param featureLevel the highest version of the library's formats that it can read
/// @param applicationLevel the highest version of the application's commands that it supports
/// @param address its listen address, used only in log messages
public record ReplicaState(
    Incarnation incarnation,
    BootId start,
    Founding founding,
    long listHash,
    int featureLevel,
    int applicationLevel,
    String address) {}
