/// The building blocks of the stored formats: checksums, atomic replacement and reserved space.
@NullMarked
package io.bowline.raft.disk.internal;

import org.jspecify.annotations.NullMarked;
