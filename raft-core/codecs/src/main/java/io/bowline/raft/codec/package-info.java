/// Codecs for JSON and protobuf. `ProtobufCodec` needs your own protobuf-java.
@NullMarked
package io.bowline.raft.codec;

import org.jspecify.annotations.NullMarked;
