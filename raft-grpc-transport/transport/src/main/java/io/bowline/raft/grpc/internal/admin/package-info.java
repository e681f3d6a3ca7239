/// Owns the admin service, including backup and restore. Not part of the public API.
@NullMarked
package io.bowline.raft.grpc.internal.admin;

import org.jspecify.annotations.NullMarked;
