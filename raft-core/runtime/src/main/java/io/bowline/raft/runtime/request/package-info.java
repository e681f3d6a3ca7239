/// Owns proposals, reads and admin requests, from admission until their outcome.
@NullMarked
package io.bowline.raft.runtime.request;

import org.jspecify.annotations.NullMarked;
