/**
 * Owns accepted connections and the limits on their rate, number and memory. Not part of the public
 * API.
 */
@NullMarked
package io.bowline.raft.grpc.internal.limit;

import org.jspecify.annotations.NullMarked;
