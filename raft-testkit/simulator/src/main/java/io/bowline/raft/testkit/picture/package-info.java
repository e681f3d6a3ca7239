/// Renders a simulation as a space-time diagram. `RunPicture` observes a run and writes a
/// self-contained HTML file, embedding the scripts and style sheet from this package's resources.
/// Not thread-safe.
@NullMarked
package io.bowline.raft.testkit.picture;

import org.jspecify.annotations.NullMarked;
