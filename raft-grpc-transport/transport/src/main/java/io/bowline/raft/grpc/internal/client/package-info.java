/// Owns both ends of the streams between clients and nodes. Not part of the public API.
@NullMarked
package io.bowline.raft.grpc.internal.client;

import org.jspecify.annotations.NullMarked;
