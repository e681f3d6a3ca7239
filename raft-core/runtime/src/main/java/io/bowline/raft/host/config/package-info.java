/// Parses settings, and checks arguments and stored data before a node opens or its membership
/// changes.
@NullMarked
package io.bowline.raft.host.config;

import org.jspecify.annotations.NullMarked;
