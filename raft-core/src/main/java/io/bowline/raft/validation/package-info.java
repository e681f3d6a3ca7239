/** Checks that keep a codec from changing a value, before the value is proposed or stored. */
@NullMarked
package io.bowline.raft.validation;

import org.jspecify.annotations.NullMarked;
