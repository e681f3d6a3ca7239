/**
 * Six example services: a key-value store, a scheduler, file system metadata, a queue, locks and a
 * ledger. Each is one file with a state machine and a runnable demo, described in docs/cookbook.
 * Start with their base class, {@code TextMachine}.
 */
@NullMarked
package io.bowline.raft.examples.recipes;

import org.jspecify.annotations.NullMarked;
