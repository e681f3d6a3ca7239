/// The parts of a one-group run that only Bowline's own campaign uses: a ledger with timers and a
/// leader task, and the database that can hold it.
@NullMarked
package io.bowline.raft.harness.ledger;

import org.jspecify.annotations.NullMarked;
