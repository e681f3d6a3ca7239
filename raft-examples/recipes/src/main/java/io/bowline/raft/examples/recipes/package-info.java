/**
 * Six small services, one for each kind of distributed system: a store, a scheduler, a file
 * system's metadata, a queue, locks, a ledger. Each is one file with its state, its rules and a
 * story that runs; docs/cookbook has a page for each. Begin with {@code TextMachine}, which they
 * share.
 */
@NullMarked
package io.bowline.raft.examples.recipes;

import org.jspecify.annotations.NullMarked;
