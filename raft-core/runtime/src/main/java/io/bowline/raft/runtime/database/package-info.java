/// Runs a durable state machine's database, and handles its failures. Start with `DatabaseStore`.
@NullMarked
package io.bowline.raft.runtime.database;

import org.jspecify.annotations.NullMarked;
