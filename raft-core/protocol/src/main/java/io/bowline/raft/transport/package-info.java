/// The service provider interface for sending and receiving messages. A transport sends without
/// blocking and delivers events on its own threads. Depends only on `model` and `protocol`. Start
/// with `Transport`.
@NullMarked
package io.bowline.raft.transport;

import org.jspecify.annotations.NullMarked;
