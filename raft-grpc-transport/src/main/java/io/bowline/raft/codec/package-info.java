/** Codecs for JSON and protobuf. {@code JacksonCodec} needs the optional jackson-databind. */
@NullMarked
package io.bowline.raft.codec;

import org.jspecify.annotations.NullMarked;
