/**
 * The value types shared by all packages: IDs, log entries and their encoding, messages, membership
 * and outcomes. They are immutable unless documented otherwise, and depend on no other package.
 * Start with {@code Message} and {@code EntryBatch}.
 */
@NullMarked
package io.bowline.raft.model;

import org.jspecify.annotations.NullMarked;
