package io.bowline.raft.model;

/// A removed replica, with the index of the first membership that excludes it (identity.md rule
/// 17).
public record Removal(Incarnation incarnation, long index) {}
