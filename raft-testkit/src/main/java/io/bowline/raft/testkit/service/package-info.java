/**
 * Owns the simulator's view of a service under test: its state machine, requests and expected
 * replies. Also contains the built-in ledger service and fault injection for user code. Start with
 * {@code Served}.
 *
 * <p>Applications need only {@code Served}, {@code Replica}, {@code Request} and {@code
 * ClientCall}. The other public types exist for the testkit's own use.
 */
@NullMarked
package io.bowline.raft.testkit.service;

import org.jspecify.annotations.NullMarked;
