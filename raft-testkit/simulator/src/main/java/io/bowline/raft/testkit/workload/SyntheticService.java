package io.bowline.raft.testkit.workload;

import io.bowline.raft.testkit.service.Served;

/// A service that exists to test Raft, and is not itself under test. It promises more than a user's
/// service does:
///
/// - Its checks accept stale reads.
/// - Its ticks and leader tasks change nothing that clients see.
/// - A command has changed the state hash before it replies.
///
/// A run may omit its typed queries, and gives no advice on how well it is tested.
public interface SyntheticService<C, R> extends Served<C, R> {}
