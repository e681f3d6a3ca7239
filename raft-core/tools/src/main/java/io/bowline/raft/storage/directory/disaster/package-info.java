/// Chooses how each group continues after it has lost its majority (docs/design/disaster.md). The
/// package is pure: it turns the text of the hosts' reports into the text of a plan.
@NullMarked
package io.bowline.raft.storage.directory.disaster;

import org.jspecify.annotations.NullMarked;
