/** Completes the report of a property's final failure. This package is not exported. */
@NullMarked
package io.bowline.raft.testkit.jqwik.hook;

import org.jspecify.annotations.NullMarked;
