/**
 * The service provider interface for sending and receiving messages. A transport sends without
 * blocking and delivers events on its own threads. Depends only on {@code model} and {@code
 * protocol}. Start with {@code Transport}.
 */
@NullMarked
package io.bowline.raft.transport;

import org.jspecify.annotations.NullMarked;
