/// The protocol by which a group's initial members agree on its first membership. Start with
/// `BootstrapProtocol`. Citations such as "identity 4" refer to docs/design/identity.md.
///
/// This package only makes decisions: it has no I/O, threads, clock or logger. It depends on
/// `model` and on the handshake types in `transport`. Its classes are not thread-safe.
@NullMarked
package io.bowline.raft.bootstrap;

import org.jspecify.annotations.NullMarked;
