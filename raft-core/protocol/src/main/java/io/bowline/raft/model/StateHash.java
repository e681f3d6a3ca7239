package io.bowline.raft.model;

/**
 * A hash of a replica's whole state. Two hashes are comparable only if they have the same version,
 * and come from the same log index of a group with the same bootstrap ID.
 *
 * @param version the version of the state's canonical form
 * @param sha256 the SHA-256 of the canonical form, as 64 hexadecimal digits
 */
public record StateHash(int version, String sha256) {}
