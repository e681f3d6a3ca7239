/// A replicated counter that runs on a custom transport and a custom storage. Both use only
/// Bowline's exported packages, and docs/guide/extensions.md explains how to write them.
@NullMarked
package io.bowline.raft.examples.plugins;

import org.jspecify.annotations.NullMarked;
