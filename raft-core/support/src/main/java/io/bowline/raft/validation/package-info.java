/// Checks of the application's values, before they are proposed, stored or handed to a caller.
@NullMarked
package io.bowline.raft.validation;

import org.jspecify.annotations.NullMarked;
