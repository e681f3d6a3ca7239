/**
 * The protocol by which a group's initial members agree on its first membership. Start with {@code
 * BootstrapProtocol}. Citations such as "identity 4" refer to docs/design/identity.md.
 *
 * <p>This package only makes decisions: it has no I/O, threads, clock or logger. It depends on
 * {@code model} and on the handshake types in {@code transport}. Its classes are not thread-safe.
 */
@NullMarked
package io.bowline.raft.bootstrap;

import org.jspecify.annotations.NullMarked;
