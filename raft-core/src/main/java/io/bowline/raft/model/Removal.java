package io.bowline.raft.model;

/**
 * A directory that was a member, and the index of the first membership without it (identity 17).
 */
public record Removal(Incarnation incarnation, long index) {}
