/// The apply stage, which fetches committed entries, applies them and answers requests.
@NullMarked
package io.bowline.raft.runtime.apply;

import org.jspecify.annotations.NullMarked;
